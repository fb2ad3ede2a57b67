import Synchronization

/// Ends a stream whose reader stays away, such as one that writes to a hanging mount.
///
/// It has a task of its own, because the thread of such a reader runs nothing else.
final class ReaderWatchdog: Sendable {
    private struct State {
        /// Since when the reader has not asked for more; nil while it waits for the stream.
        var awaySince: ContinuousClock.Instant? = .now
        var hasEnded: Bool = false
        var task: Task<Void, any Error>?
    }

    let patience: Duration
    private let end: @Sendable () -> Void
    private let state: Mutex<State> = Mutex(State())

    init(patience: Duration, end: @escaping @Sendable () -> Void) {
        self.patience = patience
        self.end = end
        let task: Task<Void, any Error> = Task { [weak self] in
            while let deadline = self?.check() { try await Task.sleep(until: deadline, clock: .continuous) }
        }
        state.withLock { $0.task = task }
    }

    deinit { state.withLock { $0.task }?.cancel() }

    /// Notes that the reader asks for more; false if it comes too late.
    func readerReturns() -> Bool {
        state.withLock { state in
            state.awaySince = nil
            return !state.hasEnded
        }
    }

    func readerLeaves() { state.withLock { $0.awaySince = .now } }

    /// Returns the time of the next check, or ends the stream.
    private func check() -> ContinuousClock.Instant? {
        let next: ContinuousClock.Instant? = state.withLock { state in
            let now: ContinuousClock.Instant = .now
            let deadline: ContinuousClock.Instant = (state.awaySince ?? now) + patience
            state.hasEnded = deadline <= now
            return state.hasEnded ? nil : deadline
        }
        if next == nil { end() }
        return next
    }
}
