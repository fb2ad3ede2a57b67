import Glibc
internal import Threads

/// Detects the end of a process where the system refuses `pidfd_open`: Linux before 5.3, or a filter of system calls.
enum PolledExit {
    private static let intervalMilliseconds: Int32 = 25

    /// A descriptor that becomes readable after the process has ended; -1 with `errno` if none can be created.
    ///
    /// A thread reads `/proc` until the process ends or the descriptor is closed.
    static func descriptor(for identity: ProcessIdentity) -> Int32 {
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else { return -1 }
        let own: Int32 = ends[1]
        DetachedThread.start {
            var closed: pollfd = pollfd(fd: own, events: Int16(POLLIN), revents: 0)
            while !identity.hasEnded, poll(&closed, 1, intervalMilliseconds) != 1 {}
            close(own)
        }
        return ends[0]
    }
}
