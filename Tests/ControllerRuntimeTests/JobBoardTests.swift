import Model
import Store
import Telemetry
import TestSupport
import Testing

@testable import ControllerRuntime

@Suite(.timeLimit(.minutes(10)))
struct JobBoardTests {
    private let board: JobBoard<Int, String>
    private let woken = Shared<[String]>([])

    init() {
        let wakeups = Wakeups()
        board = JobBoard("copies", limit: 2, wakeups: wakeups, logger: .silent)
        wakeups.listen(for: Gadget.kind) { [woken] id in woken.withLock { $0.append(id.name) } }
    }

    private static func gadget(_ name: String, uid: String = "1") -> Gadget {
        var gadget = Gadget(name)
        gadget.metadata.uid = name + uid
        return gadget
    }

    @Test(
        "Later ranks give way to waiting jobs only while other jobs succeed, and the wait is no overload",
        arguments: [(5, 9, true), (0, 9, false), (5, 0, false), (5, nil, false)] as [(Int, Int?, Bool)])
    func rush(waiting: Int, success: Int?, precedes: Bool) {
        let (start, backlog) = (ContinuousClock.now, Backlog())
        var rush = JobRush()
        rush.note(waiting: 6, at: start)
        if let success { rush.noteSuccess(at: start + .seconds(success)) }
        rush.note(waiting: waiting, at: start + .seconds(10))
        backlog.add(rank: 1, isListed: false) { [rush] in rush.line("backups", at: start + .seconds(10)) }
        #expect(backlog.precedes(2) == precedes)
        #expect(!backlog.precedes(1) && backlog.lines.isEmpty)
    }

    @Test(
        "Short jobs that have waited for five minutes are late",
        arguments: [(5, 300, 31, true), (5, 299, 31, false), (5, 300, 30, false), (0, 300, 31, false)])
    func late(waiting: Int, seconds: Int, successes: Int, isLate: Bool) {
        let start = ContinuousClock.now
        var rush = JobRush()
        // A success from before the line does not count.
        rush.noteSuccess(at: start)
        rush.note(waiting: 100, at: start)
        for _ in 0..<successes { rush.noteSuccess(at: start) }
        rush.note(waiting: waiting, at: start + .seconds(seconds))
        let expected = isLate ? Backlog.Line("backups", count: 5, age: .seconds(300)) : nil
        #expect(rush.lateLine("backups", at: start + .seconds(seconds)) == expected)
    }

    @Test("A job is started once, reports its progress, and wakes its record at its end")
    func life() async throws {
        let (steps, step) = AsyncStream<Void>.makeStream()
        let gadget = Self.gadget("a")
        try await withRunning(board.run) {
            #expect(await board.state(of: "copy", for: gadget) == nil)
            #expect(
                await board.start("copy", for: gadget) { handle in
                    handle.report(50)
                    for await _ in steps { break }
                    return "copied"
                })
            #expect(await board.start("copy", for: gadget) { _ in "again" } == false)
            try await eventually("half is done") {
                guard case .running(50)? = await board.state(of: "copy", for: gadget) else { return false }
                return true
            }
            #expect(woken.withLock { $0 } == [])
            step.yield()
            try await eventually("the record is woken") { woken.withLock { $0 } == ["a"] }
            #expect(await board.start("copy", for: gadget) { _ in "again" } == false)
            #expect(try await board.takeResult(of: "copy", for: gadget)?.get() == "copied")
            #expect(await board.takeResult(of: "copy", for: gadget) == nil)
            #expect(await board.start("copy", for: gadget) { _ in "again" })
        }
    }

    private struct Busy: RetryAdvice {
        let retryAfter: Duration?
    }

    @Test("Delays double up to their cap, obey the advice of the cause, and begin again after an edit or a long time")
    func delays() {
        let (start, retries) = (ContinuousClock.now, Backoff(first: .seconds(1), cap: .seconds(4)))
        var failures: JobFailures?
        func fail(advice: Duration? = nil, generation: Int64 = 1, at time: Duration = .zero) -> Duration? {
            failures = JobFailures(
                Busy(retryAfter: advice), after: failures, generation: generation, retries: retries, at: start + time)
            return failures.map { $0.due(generation: generation) - (start + time) }
        }
        #expect((0..<4).map { _ in fail() } == [1, 2, 4, 4].map { Duration.seconds($0) })
        #expect(failures?.due(generation: 2) == start)
        #expect(fail(advice: .seconds(90)) == .seconds(90) && failures?.due(generation: 2) == start + .seconds(90))
        #expect(fail(generation: 2) == .seconds(1) && fail(generation: 2) == .seconds(2))
        #expect(fail(generation: 2, at: .seconds(3600)) == .seconds(1))
    }

    @Test("A failed job that is started again waits without a place, also after it was forgotten, until an edit")
    func backoff() async throws {
        let (runs, long) = (SharedCount(), Backoff(first: .seconds(3600), cap: .seconds(3600)))
        var gadget = Self.gadget("a")
        func start(_ record: Gadget, _ retries: Backoff) async {
            await board.start("copy", for: record, retries: retries) { _ in
                runs.add()
                throw Fault()
            }
        }
        func awaitEnd(_ record: Gadget) async throws {
            try await eventually("it has failed") { await board.takeResult(of: "copy", for: record) != nil }
        }
        try await withRunning(board.run) {
            await start(gadget, long)
            try await awaitEnd(gadget)
            for _ in 0..<3 {
                await start(gadget, long)
                #expect(await board.peek("copy", for: gadget).isUnderway)
                #expect(await board.counts == (0, 0))
                #expect(await board.forget(gadget))
            }
            #expect(runs.value == 1)
            gadget.metadata.generation = 7
            let (begin, short) = (ContinuousClock.now, Backoff(first: .milliseconds(50), cap: .seconds(1)))
            for _ in 0..<3 {
                await start(gadget, short)
                try await awaitEnd(gadget)
            }
            #expect(runs.value == 4 && ContinuousClock.now - begin >= .milliseconds(150))
        }
    }

    @Test("A resource that hangs does not stop the jobs of others")
    func resources() async throws {
        try await withRunning(board.run) {
            for index in 0..<3 {
                await board.start("copy", for: Self.gadget("hangs\(index)"), needing: "a") { _ in
                    try await Task.sleep(for: .seconds(3600))
                    return ""
                }
            }
            #expect(await board.counts == (1, 2))
            await board.start("copy", for: Self.gadget("works"), needing: "b") { _ in "copied" }
            try await eventually("the other job ends") {
                try await board.takeResult(of: "copy", for: Self.gadget("works"))?.get() == "copied"
            }
            #expect(await board.counts == (1, 2))
        }
    }

    @Test("Jobs beyond the limit wait")
    func limit() async throws {
        let (steps, step) = AsyncStream<Void>.makeStream()
        let most = Shared((now: 0, most: 0))
        try await withRunning(board.run) {
            for index in 0..<6 {
                await board.start("copy", for: Self.gadget("g\(index)")) { _ in
                    most.withLock { $0 = ($0.now + 1, max($0.most, $0.now + 1)) }
                    for await _ in steps { break }
                    most.withLock { $0.now -= 1 }
                    return ""
                }
            }
            try await eventually("two run") { most.withLock { $0.now } == 2 }
            #expect(await board.counts == (4, 2))
            for _ in 0..<6 { step.yield() }
            step.finish()
            try await eventually("all have ended") { woken.withLock { $0.count } == 6 }
            #expect(await board.counts == (0, 0))
        }
        #expect(most.withLock { $0.most } == 2)
    }

    @Test("A running or waiting job can be cancelled, and others take its place")
    func cancel() async throws {
        let gadgets = (0..<4).map { Self.gadget("g\($0)") }
        try await withRunning(board.run) {
            for gadget in gadgets {
                await board.start("copy", for: gadget) { handle in
                    handle.report(1)
                    try await Task.sleep(for: .seconds(3600))
                    return ""
                }
            }
            await board.cancel("copy", for: gadgets[2])
            #expect(woken.withLock { $0 } == ["g2"])
            await board.cancel("copy", for: gadgets[0])
            try await eventually("the record is woken") { woken.withLock { $0 } == ["g2", "g0"] }
            for index in [0, 2] {
                guard case .failure(is CancellationError)? = await board.takeResult(of: "copy", for: gadgets[index])
                else {
                    Issue.record("job \(index) was not cancelled")
                    continue
                }
            }
            try await eventually("the last one runs") {
                guard case .running(1)? = await board.state(of: "copy", for: gadgets[3]) else { return false }
                return true
            }
        }
    }

    @Test("A new record with an old name has no jobs; those of a deleted record are removed")
    func identity() async throws {
        let (old, new) = (Self.gadget("a", uid: "old"), Self.gadget("a", uid: "new"))
        try await withRunning(board.run) {
            await board.start("copy", for: old) { _ in
                try await Task.sleep(for: .seconds(3600))
                return ""
            }
            #expect(await board.state(of: "copy", for: new) == nil)
            #expect(await board.start("copy", for: new) { _ in "new" })
            try await eventually("the old one is removed") { await board.forget(old) }
            #expect(await board.state(of: "copy", for: old) == nil)
            try await eventually("the new one has ended") {
                try await board.takeResult(of: "copy", for: new)?.get() == "new"
            }
        }
    }

    @Test("A cancelled job was not a failure, whatever error its work ended with")
    func cancelled() async throws {
        try await withRunning(board.run) {
            await board.start("log", for: Self.gadget("a")) { handle in
                handle.report(1)
                // The sleep ends early when the job is cancelled.
                try? await Task.sleep(for: .seconds(3600))
                throw Fault()
            }
            try await eventually("it runs") {
                guard case .running(1)? = await board.state(of: "log", for: Self.gadget("a")) else { return false }
                return true
            }
            await board.cancel("log", for: Self.gadget("a"))
            try await eventually("it ended") {
                guard
                    case .finished(.failure(is CancellationError))? = await board.state(
                        of: "log", for: Self.gadget("a"))
                else { return false }
                return true
            }
        }
    }

    @Test("A failed job keeps its error; stopping the board cancels running jobs")
    func failureAndStop() async throws {
        let cancelled = SharedCount()
        try await withRunning(board.run) {
            await board.start("bad", for: Self.gadget("a")) { _ in throw Fault() }
            await board.start("long", for: Self.gadget("a")) { handle in
                handle.report(1)
                do {
                    try await Task.sleep(for: .seconds(3600))
                } catch {
                    cancelled.add()
                    throw error
                }
                return ""
            }
            try await eventually("one failed, one runs") {
                guard case .running(1)? = await board.state(of: "long", for: Self.gadget("a")),
                    case .finished(.failure(is Fault))? = await board.state(of: "bad", for: Self.gadget("a"))
                else { return false }
                return true
            }
        }
        #expect(cancelled.value == 1)
    }
}
