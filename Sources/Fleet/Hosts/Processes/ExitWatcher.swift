import Glibc
import Model
import Synchronization
import System
internal import Threads
internal import Transport

/// A thread that detects the end of every watched process at once, both for started and for adopted processes.
final class ExitWatcher: Sendable {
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
    private let poller: Poller

    /// Starts the thread.
    ///
    /// It calls `onExit` after each exit; `takeExits` then returns the exits.
    init(onExit: @escaping @Sendable () -> Void) {
        self.onExit = onExit
        guard let poller = Poller() else {
            preconditionFailure("Cannot create descriptors to watch processes: \(SystemError.text(errno)).")
        }
        self.poller = poller
        DetachedThread.start { [self] in loop() }
    }

    /// Watches a process until it ends.
    func watch(_ handle: ProcessHandle) throws(NodeError) {
        let failure = state.withLock { state -> NodeError? in
            guard poller.watch(handle.descriptor, tag: 0, reads: true, writes: false) else {
                return NodeError.failed("epoll_ctl", "process \(handle.identity.pid)")
            }
            state.watched[handle.descriptor] = handle
            return nil
        }
        if let failure { throw failure }
    }

    /// Records the exit of a watched process now, if it has ended.
    ///
    /// A caller can see the end of a process before the thread does. After this call, `takeExits` knows the exit, and
    /// a child is no longer in the process table.
    func collect(_ handle: ProcessHandle) {
        if state.withLock({ record(handle.descriptor, at: .now, in: &$0) }) { onExit() }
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
        poller.wake()
    }

    private func loop() {
        var events: [Poller.Event] = []
        while true {
            poller.wait(milliseconds: nil, into: &events)
            let now = Timestamp.now
            let isStopped = state.withLock { state in
                for event in events { _ = record(event.descriptor, at: now, in: &state) }
                return state.isStopped
            }
            if isStopped { break }
            onExit()
        }
        poller.close()
    }

    /// Records the exit of the process with this descriptor, and returns whether there was one.
    private func record(_ descriptor: Int32, at now: Timestamp, in state: inout State) -> Bool {
        // After `collect`, the descriptor of an event may already belong to another process.
        guard let handle = state.watched[descriptor], handle.hasEnded else { return false }
        state.watched[descriptor] = nil
        poller.forget(descriptor)
        state.exits.append(Exit(process: handle.identity, status: Self.reap(handle.identity.pid), at: now))
        return true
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
