import Model
import Store
import Synchronization
import TestSupport
import Testing

@testable import Controller
@testable import ControllerRuntime

@Suite(.timeLimit(.minutes(5)))
struct BackgroundObserverTests {
    private static let record = RecordID(EtcdInspection.kind, namespace: "default", name: "a")

    /// Runs an observer that waits up to `waitLimit`, and stops it at the end.
    private func withObserver(
        waitLimit: Duration, limit: Int = 8, _ body: (BackgroundObserver, Bell) async throws -> Void
    ) async throws {
        let bell = Bell()
        let wakeups = Wakeups()
        wakeups.listen(for: EtcdInspection.kind) { bell.ring($0) }
        let observer = BackgroundObserver(wakeups: wakeups, waitLimit: waitLimit, limit: limit)
        try await withThrowingTaskGroup { group in
            group.addTask { await observer.run() }
            defer { group.cancelAll() }
            try await body(observer, bell)
        }
    }

    @Test("A caller waits for a quick observation, which wakes no record")
    func quick() async throws {
        try await withObserver(waitLimit: .seconds(30)) { observer, bell in
            #expect(await observer.observe("x", for: Self.record) {})
            #expect(bell.rings == 0 && observer.counts.running == 0)
        }
    }

    @Test("A slow observation delays no caller, runs once, and wakes the record at its end")
    func slow() async throws {
        let (end, ender) = AsyncStream<Never>.makeStream()
        let made = Atomic<Int>(0)
        try await withObserver(waitLimit: .milliseconds(20)) { observer, bell in
            for _ in 0..<2 {
                let ended = await observer.observe("x", for: Self.record) {
                    made.add(1, ordering: .relaxed)
                    for await _ in end {}
                }
                #expect(!ended)
            }
            #expect(bell.rings == 0)
            ender.finish()
            try await eventually("the end wakes the record") { bell.rings == 1 }
            #expect(made.load(ordering: .relaxed) == 1)
        }
    }

    @Test("After a slow observation callers do not wait, until one is quick again")
    func remembered() async throws {
        try await withObserver(waitLimit: .seconds(3)) { observer, bell in
            let (first, firstEnder) = AsyncStream<Never>.makeStream()
            let hasEnded = await observer.observe("x", for: Self.record) {
                // The observation may start late; only its own duration counts. The sleep fails only if the test ends.
                try? await Task.sleep(for: .milliseconds(3100))
                for await _ in first {}
            }
            #expect(!hasEnded)
            firstEnder.finish()
            try await eventually { bell.rings == 1 }
            let (end, ender) = AsyncStream<Never>.makeStream()
            let start = ContinuousClock.now
            #expect(await !observer.observe("x", for: Self.record) { for await _ in end {} })
            if Soak.isLong { #expect(ContinuousClock.now - start < .milliseconds(2900)) }
            ender.finish()
            try await eventually { bell.rings == 2 }
            #expect(await observer.observe("x", for: Self.record) {})
        }
    }

    @Test("Observations beyond the limit wait in a queue, but their callers do not")
    func limit() async throws {
        let (end, ender) = AsyncStream<Never>.makeStream()
        try await withObserver(waitLimit: .milliseconds(10), limit: 1) { observer, bell in
            #expect(await !observer.observe("x", for: Self.record) { for await _ in end {} })
            #expect(await !observer.observe("y", for: Self.record) {})
            #expect(observer.counts == (waiting: 1, running: 1))
            ender.finish()
            try await eventually { bell.rings == 2 }
        }
    }
}

/// Counts wake-ups.
private final class Bell: Sendable {
    private let count = Atomic<Int>(0)

    func ring(_ id: RecordID) { count.add(1, ordering: .relaxed) }
    var rings: Int { count.load(ordering: .relaxed) }
}
