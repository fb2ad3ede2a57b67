import Synchronization

/// Timers for tasks of which each cluster has one: those that end at nearly the same time wake the threads once.
package enum SharedTimers {
    private static let origin: ContinuousClock.Instant = .now
    private static let grain: Duration = .milliseconds(100)
    private static let waiting: Mutex<[ContinuousClock.Instant: [Wakeup]]> = Mutex([:])

    /// Sends a signal after a delay, or up to 5 % earlier.
    ///
    /// - Returns: the time that has come when the signal is sent.
    @discardableResult
    package static func send(_ signal: Wakeup, after delay: Duration) -> ContinuousClock.Instant {
        let exact: Duration = origin.duration(to: .now) + delay
        let advance: Int128 = delay < grain * 20 ? 0 : exact.attoseconds % grain.attoseconds
        let due: ContinuousClock.Instant = origin + exact - Duration(attoseconds: advance)
        let isFirst: Bool = waiting.withLock { waiting in
            defer { waiting[due, default: []].append(signal) }
            return waiting[due] == nil
        }
        guard isFirst else { return due }
        // The timer belongs to none of the tasks, so nothing cancels it.
        Task {
            while .now < due { try? await Task.sleep(until: due, clock: .continuous) }
            for signal in waiting.withLock({ $0.removeValue(forKey: due) }) ?? [] { signal.wake() }
        }
        return due
    }
}
