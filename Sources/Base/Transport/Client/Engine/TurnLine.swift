import Synchronization

/// The tasks that wait until the engine has time for their calls.
///
/// An answer that waits in a socket looks like a slow server. So each turn of the engine first handles the sockets, and
/// then continues only a few of these tasks.
final class TurnLine: Sendable {
    private struct State {
        var tasks: ArraySlice<CheckedContinuation<Void, Never>> = []
        var since: ContinuousClock.Instant?
    }

    private let state: Mutex<State> = Mutex(State())

    /// How many tasks a turn continues after it has handled so many events; never none.
    static func share(afterEvents count: Int) -> Int { max(1, 32 - count / 4) }

    /// The number of tasks, and for how long the line has not been empty.
    var waiting: (count: Int, age: Duration) {
        state.withLock { ($0.tasks.count, $0.since?.duration(to: .now) ?? .zero) }
    }

    var isEmpty: Bool { state.withLock { $0.tasks.isEmpty } }

    func add(_ task: CheckedContinuation<Void, Never>) {
        state.withLock { state in
            state.tasks.append(task)
            state.since = state.since ?? .now
        }
    }

    /// Continues the first tasks.
    func admit(_ count: Int) {
        let admitted: [CheckedContinuation<Void, Never>] = state.withLock { state in
            let first: [CheckedContinuation<Void, Never>] = Array(state.tasks.prefix(count))
            state.tasks.removeFirst(first.count)
            if state.tasks.isEmpty { state = State() }
            return first
        }
        for task in admitted { task.resume() }
    }
}
