internal import CPlatform
import Glibc
import System

/// A handle of one process (pidfd).
///
/// It never refers to a later process with the same ID.
final class ProcessHandle: Sendable {
    let identity: ProcessIdentity
    /// The pidfd.
    ///
    /// It becomes readable after the process has ended with all its threads.
    let descriptor: Int32
    /// Whether the system has no pidfd, so that the descriptor is that of `PolledExit`.
    private let isPolled: Bool

    /// Opens a handle; nil if the process has ended.
    convenience init?(_ identity: ProcessIdentity) throws(NodeError) {
        try self.init(child: identity)
        // The ID may have been reused before the handle was opened, so the identity is compared again.
        guard ProcessIdentity.current(identity.pid) == identity else { return nil }
    }

    /// Opens a handle of a child process that is not reaped yet.
    ///
    /// Its ID cannot be reused, even if it has ended.
    init?(child identity: ProcessIdentity, open: (Int32) -> Int32 = ProcessHandle.open) throws(NodeError) {
        var opened: Int32 = open(identity.pid)
        if opened < 0 && errno == ESRCH { return nil }
        isPolled = opened < 0 && (errno == ENOSYS || errno == EPERM)
        if isPolled { opened = PolledExit.descriptor(for: identity) }
        guard opened >= 0 else { throw NodeError.failed("pidfd_open", "process \(identity.pid)") }
        self.identity = identity
        descriptor = opened
    }

    static func open(_ pid: Int32) -> Int32 { lodestone_pidfd_open(pid) }

    deinit { close(descriptor) }

    /// Whether the process has ended with all its threads.
    var hasEnded: Bool {
        var ready = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return poll(&ready, 1, 0) == 1
    }

    /// Waits for the end of the process, and returns whether it ended within `limit`.
    ///
    /// The call blocks the thread.
    func hasEnded(within limit: Duration) -> Bool {
        var ready = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return poll(&ready, 1, Int32(limit / .milliseconds(1))) == 1
    }

    /// Sends a signal.
    ///
    /// If the process has ended already, the call does nothing.
    func signal(_ number: Int32) {
        guard isPolled else { return _ = lodestone_pidfd_send_signal(descriptor, number) }
        if ProcessIdentity.current(identity.pid) == identity { kill(identity.pid, number) }
    }
}
