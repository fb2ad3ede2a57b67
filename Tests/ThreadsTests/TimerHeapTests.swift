import TestSupport
import Testing
import Threads

struct TimerHeapTests {
    @Test("Timers end in their order after any sequence of additions and removals", arguments: 0..<10)
    func order(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var heap = TimerHeap<Int, Int>()
        var ids: [TimerHeap<Int, Int>.ID] = []
        var expected: Set<Int> = []
        for value in 0..<600 {
            ids.append(heap.insert(value, at: Int.random(in: 0..<50, using: &random)))
            expected.insert(value)
            // This can be a removed timer, whose slot another one has now.
            let victim = Int.random(in: 0...value, using: &random)
            #expect(heap.remove(ids[victim]) == expected.remove(victim))
            #expect(heap.count == expected.count)
            #expect(heap.earliest == expected.map { ids[$0].instant }.min())
        }
        var taken: [Int] = []
        while let value = heap.takeDue(at: 39) { taken.append(value) }
        let due = expected.filter { ids[$0].instant < 40 }
        #expect(taken == due.sorted { (ids[$0].instant, $0) < (ids[$1].instant, $1) })
    }
}
