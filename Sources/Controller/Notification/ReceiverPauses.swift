import Synchronization

/// The receivers that have answered with `Retry-After`, and the ends of their pauses.
///
/// The status of a notifier keeps its next attempt across a restart. This table also covers what has no such time: one
/// replica of an Alertmanager, a test message, an edited notifier, and other notifiers with the same receiver.
final class ReceiverPauses: Sendable {
    private let ends: Mutex<[String: ContinuousClock.Instant]> = Mutex([:])

    /// How long a receiver still gets no request; nil if it can get one.
    func remaining(of receiver: String) -> Duration? {
        ends.withLock { $0[receiver] }.map { $0 - .now }.flatMap { $0 > .zero ? $0 : nil }
    }

    func pause(_ receiver: String, for duration: Duration) {
        ends.withLock { ends in
            ends = ends.filter { $0.value > .now }
            ends[receiver] = .now + duration
        }
    }
}
