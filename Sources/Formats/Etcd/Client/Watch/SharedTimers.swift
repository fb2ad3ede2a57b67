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
        send(signal, after: delay, isExact: delay < grain * 20)
    }

    /// Waits for a time or up to 100 ms less, or until the task is cancelled.
    ///
    /// For limits that are rarely reached: the timer of a cancelled `Task.sleep` still wakes a thread for each task.
    package static func sleep(atMost delay: Duration) async {
        let signal: Wakeup = Wakeup()
        _ = send(signal, after: delay, isExact: false)
        await signal.wait()
    }

    private static func send(_ signal: Wakeup, after delay: Duration, isExact: Bool) -> ContinuousClock.Instant {
        let exact: Duration = origin.duration(to: .now) + delay
        let advance: Int128 = isExact ? 0 : exact.attoseconds % grain.attoseconds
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
