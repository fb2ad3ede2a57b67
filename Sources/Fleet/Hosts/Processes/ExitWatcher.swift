internal import CPlatform
import Glibc
import Model
import Synchronization
import System
internal import Threads

/// A thread that detects the end of every watched process at once, both for started and for adopted processes.
final class ExitWatcher: Sendable {
    /// The end of a process.
    struct Exit: Sendable {
        var process: ProcessIdentity
        var status: ProcessExitStatus
        var at: Timestamp
    }

    private struct State {
        var watched: [Int32: ProcessHandle] = [:]
        var exits: [Exit] = []
        var isStopped = false
    }

    private let onExit: @Sendable () -> Void
    private let state = Mutex(State())
    private let epoll: Int32
    private let wake: Int32

    /// Starts the thread.
    ///
    /// It calls `onExit` after each exit; `takeExits` then returns the exits.
    init(onExit: @escaping @Sendable () -> Void) {
        self.onExit = onExit
        epoll = epoll_create1(Int32(EPOLL_CLOEXEC))
        wake = eventfd(0, Int32(EFD_CLOEXEC))
        precondition(
            epoll >= 0 && wake >= 0, "Cannot create descriptors to watch processes: \(SystemError.text(errno)).")
        precondition(add(wake), "Cannot watch the wake-up descriptor: \(SystemError.text(errno)).")
        DetachedThread.start { [self] in loop() }
    }

    /// Watches a process until it ends.
    func watch(_ handle: ProcessHandle) throws(NodeError) {
        let failure = state.withLock { state -> NodeError? in
            guard add(handle.descriptor) else {
                return NodeError.failed("epoll_ctl", "process \(handle.identity.pid)")
            }
            state.watched[handle.descriptor] = handle
            return nil
        }
        if let failure { throw failure }
    }

    /// Returns the exits since the last call.
    func takeExits() -> [Exit] {
        state.withLock { state in
            defer { state.exits = [] }
            return state.exits
        }
    }

    /// Stops the thread.
    ///
    /// The watched processes continue to run.
    func stop() {
        state.withLock { $0.isStopped = true }
        var one: UInt64 = 1
        write(wake, &one, 8)
    }

    private func add(_ descriptor: Int32) -> Bool {
        var event = epoll_event()
        event.events = EPOLLIN.rawValue
        event.data.fd = descriptor
        return epoll_ctl(epoll, EPOLL_CTL_ADD, descriptor, &event) == 0
    }

    private func loop() {
        var events = [epoll_event](repeating: epoll_event(), count: 64)
        while true {
            let count = epoll_wait(epoll, &events, Int32(events.count), -1)
            let now = Timestamp.now
            let isStopped = state.withLock { state in
                for event in events.prefix(Int(max(0, count))) {
                    guard let handle = state.watched.removeValue(forKey: event.data.fd) else { continue }
                    epoll_ctl(epoll, EPOLL_CTL_DEL, handle.descriptor, nil)
                    state.exits.append(
                        Exit(process: handle.identity, status: Self.reap(handle.identity.pid), at: now))
                }
                return state.isStopped
            }
            if isStopped { break }
            onExit()
        }
        close(epoll)
        close(wake)
    }

    /// The exit status of a child process.
    ///
    /// The status of adopted processes is unknown: they have another parent.
    private static func reap(_ pid: Int32) -> ProcessExitStatus {
        var status: Int32 = 0
        guard waitpid(pid, &status, WNOHANG) == pid else { return .unknown }
        let signal = status & 0x7f
        return signal == 0 ? .code((status >> 8) & 0xff) : .signal(signal)
    }
}
