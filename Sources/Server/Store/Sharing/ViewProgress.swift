import Synchronization

/// How far a controller's view of a shared log has come, and who waits for it.
final class ViewProgress: Sendable {
    private struct State {
        var revision: Int64 = 0
        /// When the log last confirmed that the view has everything.
        var confirmed: ContinuousClock.Instant?
        var trouble: String?
        var waiting: [UInt64: (revision: Int64, continuation: CheckedContinuation<Bool, Never>)] = [:]
        var lastWaiter: UInt64 = 0
    }

    /// The longest time that a call waits for the view.
    private static let patience = Duration.seconds(5)

    private let state = Mutex(State())

    /// The time since the log last confirmed the view, and the error that prevents it.
    var standing: (age: Duration?, trouble: String?) {
        state.withLock { state in (state.confirmed.map { ContinuousClock.now - $0 }, state.trouble) }
    }

    /// Notes that the view has all changes that the log had at a moment.
    func confirm(asOf moment: ContinuousClock.Instant = .now) {
        state.withLock { state in
            state.confirmed = moment
            state.trouble = nil
        }
    }

    /// Notes why the view cannot follow the log.
    func fail(_ reason: String) {
        state.withLock { $0.trouble = reason }
    }

    /// Notes a new revision of the view.
    func advance(to revision: Int64) {
        let reached = state.withLock { state in
            state.revision = revision
            let reached = state.waiting.filter { $0.value.revision <= revision }
            for waiter in reached.keys { state.waiting[waiter] = nil }
            return reached.values.map(\.continuation)
        }
        for continuation in reached { continuation.resume(returning: true) }
    }

    /// Waits until the view has a revision; returns false if it takes too long.
    func reach(_ revision: Int64) async -> Bool {
        await withCheckedContinuation { continuation in
            let waiter: UInt64? = state.withLock { state in
                guard state.revision < revision else { return nil }
                state.lastWaiter += 1
                state.waiting[state.lastWaiter] = (revision, continuation)
                return state.lastWaiter
            }
            guard let waiter else { return continuation.resume(returning: true) }
            Task {
                // The task is never cancelled.
                try? await Task.sleep(for: Self.patience)
                state.withLock { $0.waiting.removeValue(forKey: waiter) }?.continuation.resume(returning: false)
            }
        }
    }
}
