import Glibc
import TestSupport
import Testing

@testable import Transport

@Suite(.timeLimit(.minutes(10)))
struct EngineTurnTests {
    @Test("A busy turn continues fewer tasks, but never none", arguments: [(0, 32), (64, 16), (128, 1), (256, 1)])
    func share(events: Int, tasks: Int) {
        #expect(TurnLine.share(afterEvents: events) == tasks)
    }

    @Test("Tasks leave the line in their order, and its age ends with the last one")
    func order() async throws {
        let line = TurnLine()
        var tasks: [Task<Void, Never>] = []
        for count in 1...3 {
            tasks.append(Task { await withCheckedContinuation { line.add($0) } })
            try await eventually("task \(count) waits") { line.waiting.count == count }
        }
        line.admit(2)
        for task in tasks.prefix(2) { await task.value }
        #expect(line.waiting.count == 1 && line.waiting.age > .zero)
        line.admit(2)
        await tasks[2].value
        #expect(line.waiting == (0, .zero))
    }

    @Test("Many tasks all get their turn, also during and after the end of the engine", arguments: [false, true])
    func turns(ends: Bool) async {
        let engine = HTTPEngine(name: "turn-tests")
        defer { engine.shutdown() }
        await withDiscardingTaskGroup { group in
            for index in 0..<500 {
                group.addTask { await engine.awaitTurn(needsHandshakes: index.isMultiple(of: 2)) }
                if ends, index == 250 { engine.shutdown() }
            }
        }
        #expect(engine.waitingForTurn == (0, .zero))
    }

    @Test("A task that holds the thread up counts as a stall")
    func stall() async throws {
        let engine = HTTPEngine(name: "turn-tests")
        defer { engine.shutdown() }
        let before = ContinuousClock.now
        await Task(executorPreference: engine.executor) { _ = usleep(400_000) }.value
        try await eventually("the stall is counted") { engine.hasStalled(since: before) }
        #expect(!engine.hasStalled(since: .now + .seconds(3600)))
    }
}
