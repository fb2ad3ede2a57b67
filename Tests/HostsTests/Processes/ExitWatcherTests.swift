import Glibc
import Synchronization
import TestSupport
import Testing

@testable import Hosts

@Suite("The watcher of processes", .timeLimit(.minutes(10)))
struct ExitWatcherTests {
    /// Keeps the watcher's thread in its first report, as a busy machine does.
    private final class Delay: Sendable {
        let reports = Atomic(0)
        let isOver = Atomic(false)

        func report() {
            guard reports.add(1, ordering: .relaxed).oldValue == 0 else { return }
            while !isOver.load(ordering: .relaxed) { usleep(1_000) }
        }
    }

    /// Starts a child that runs until it gets a signal.
    private func child(of watcher: ExitWatcher) throws -> ProcessHandle {
        let pid = try Spawn.start("/bin/sleep", ["60"], directory: "/", variables: [], log: "/dev/null")
        let identity = try #require(ProcessIdentity.started(pid))
        let handle = try #require(try ProcessHandle(child: identity))
        try watcher.watch(handle)
        return handle
    }

    @Test("Without pidfd_open, a child gets signals and its end is seen", arguments: [ENOSYS, EPERM])
    func withoutHandles(refusal: Int32) async throws {
        let watcher = ExitWatcher {}
        defer { watcher.stop() }
        let pid = try Spawn.start("/bin/sleep", ["60"], directory: "/", variables: [], log: "/dev/null")
        let opened = try ProcessHandle(child: try #require(ProcessIdentity.started(pid))) { _ in
            errno = refusal
            return -1
        }
        let handle = try #require(opened)
        try watcher.watch(handle)
        #expect(!handle.hasEnded(within: .milliseconds(60)))
        handle.signal(SIGTERM)
        try await eventually("the child has ended") { handle.hasEnded }
        watcher.collect(handle)
        #expect(watcher.takeExits().map(\.status) == [.signal(SIGTERM)])
    }

    @Test("A caller that sees the end of a child before the thread does gets its exit, and the child is gone")
    func lateThread() async throws {
        let delay = Delay()
        let watcher = ExitWatcher { delay.report() }
        defer {
            delay.isOver.store(true, ordering: .relaxed)
            watcher.stop()
        }
        let (first, second) = (try child(of: watcher), try child(of: watcher))
        first.signal(SIGKILL)
        try await eventually("the thread is delayed") { delay.reports.load(ordering: .relaxed) == 1 }
        watcher.collect(second)
        #expect(watcher.takeExits().map(\.process) == [first.identity], "a child that runs has no exit")

        second.signal(SIGTERM)
        try await eventually("the second child has ended") { second.hasEnded }
        watcher.collect(second)
        watcher.collect(second)
        #expect(watcher.takeExits().map(\.status) == [.signal(SIGTERM)])
        #expect(ProcessIdentity.started(second.identity.pid) == nil)
    }
}
