import Testing

@testable import ControllerRuntime

@Suite("The workers of work that gives way")
struct WorkerRampTests {
    /// A letter is a second: passes wait (w), the queue gives way (g), or it is empty (e).
    private func ramp(after seconds: String, most: Int = 160) -> WorkerRamp {
        var ramp = WorkerRamp(most: most)
        let start = ContinuousClock.now
        for (second, letter) in seconds.enumerated() {
            ramp.note(givesWay: letter == "g", hasWaiting: letter != "e", at: start + .seconds(second))
        }
        return ramp
    }

    @Test(arguments: [
        ("w", 4, false), ("www", 8, false), ("wwwwwwww", 24, false), ("eeeeeeee", 4, false),
        ("wwwwwwwwg", 1, false), ("wwwwwwwwgw", 20, false), ("wgg", 1, false), ("wgggg", 1, true), ("wggggw", 4, false),
    ])
    func course(seconds: String, workers: Int, rests: Bool) {
        let ramp = ramp(after: seconds)
        #expect((ramp.workers, ramp.rests) == (workers, rests))
    }

    @Test("Workers stay within their limit, and go when they are not used")
    func limits() {
        let rush = String(repeating: "w", count: 20)
        #expect([1, 16, 160].map { ramp(after: rush, most: $0).workers } == [1, 16, 160])
        #expect(ramp(after: rush + String(repeating: "e", count: 300)).workers == 4)
    }
}
