public import Model

/// The time of a job, which gets it from its ``JobHandle``.
public protocol JobClock: Sendable {
    /// The time of day, for records and messages; it can jump.
    var now: Timestamp { get }
    /// The monotonic time, for deadlines and durations.
    var instant: ContinuousClock.Instant { get }

    /// Throws `CancellationError` if the task is cancelled first.
    func sleep(for duration: Duration) async throws
}

public struct SystemClock: JobClock {
    public init() {}

    public var now: Timestamp { .now }
    public var instant: ContinuousClock.Instant { .now }

    public func sleep(for duration: Duration) async throws { try await Task.sleep(for: duration) }
}
