import Model
import Store
import Telemetry
import TestSupport
import Testing

@testable import ControllerRuntime

@Suite(.timeLimit(.minutes(10)))
struct JobClockTests {
    private struct ManualJobClock: JobClock {
        static let start = Timestamp(secondsSinceEpoch: 1000)

        let manual = ManualClock()
        let origin = ContinuousClock.now

        var now: Timestamp { Self.start + manual.now.offset }
        var instant: ContinuousClock.Instant { origin + manual.now.offset }

        func sleep(for duration: Duration) async throws { try await manual.sleep(for: duration) }
    }

    /// Sleeps for a day, and reports when it woke and how long it has slept.
    private struct Sleeper: Job {
        let name = "sleeper"

        @concurrent func run(_ handle: JobHandle<Never>) async throws -> (end: Timestamp, slept: Duration) {
            let start = handle.clock.instant
            try await handle.clock.sleep(for: .seconds(86_400))
            return (handle.clock.now, handle.clock.instant - start)
        }
    }

    @Test("A job sleeps, measures and dates by the clock of its board")
    func manualTime() async throws {
        let clock = ManualJobClock()
        let board = JobBoard<Never, Sleeper.Output>(
            "sleepers", limit: 1, wakeups: Wakeups(), clock: clock, logger: .silent)
        let gadget = Gadget("a")
        try await withRunning(board.run) {
            await board.start(Sleeper(), for: gadget)
            try await eventually("the job sleeps") { clock.manual.sleeperCount == 1 }
            clock.manual.advance(by: .seconds(86_400))
            let result = try await eventually("the job has ended") {
                try await board.takeResult(of: "sleeper", for: gadget)?.get()
            }
            #expect(result.end == ManualJobClock.start + .seconds(86_400))
            #expect(result.slept == .seconds(86_400))
        }
    }
}
