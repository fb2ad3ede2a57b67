import Testing

@testable import Transport

struct UnhurriedSocketsTests {
    @Test(
        "Rounds pause only while small messages follow each other closely",
        arguments: [
            ([(0, true, false), (50, true, false)], [false, false]),
            ([(0, true, false), (2, true, false), (40, true, false), (50, false, false)], [false, true, true, false]),
            ([(0, true, false), (2, true, true), (3, true, false), (13, true, true)], [false, false, true, false]),
        ] as [([(Int, Bool, Bool)], [Bool])])
    func pace(rounds: [(Int, Bool, Bool)], pauses: [Bool]) {
        var pace = UnhurriedSockets.Pace()
        let start = ContinuousClock.now
        let found = rounds.map { milliseconds, hadEvents, hasMore in
            let now = start + .milliseconds(milliseconds)
            pace.noteRound(at: now, hadEvents: hadEvents, hasMore: hasMore)
            return pace.nextRound != nil
        }
        #expect(found == pauses)
    }
}
