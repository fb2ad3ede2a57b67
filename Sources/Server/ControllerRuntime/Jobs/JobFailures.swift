import Model

/// The failures of one job of one record in a row, which delay its next start.
struct JobFailures: Sendable {
    /// After this time without an attempt, the next failure counts as the first.
    private static let memory: Duration = .seconds(600)

    private let count: Int
    /// The generation of the record with which the job failed.
    private let generation: Int64?
    private let backoffEnd: ContinuousClock.Instant
    /// The time that the cause of the failure has asked for.
    private let adviceEnd: ContinuousClock.Instant

    /// Adds a failure to the earlier ones.
    init(
        _ error: any Error, after earlier: JobFailures?, generation: Int64?, retries: Backoff,
        at now: ContinuousClock.Instant
    ) {
        let isRepeated = earlier.map { $0.generation == generation && !$0.isForgotten(at: now) } ?? false
        count = isRepeated ? (earlier?.count ?? 0) + 1 : 1
        self.generation = generation
        backoffEnd = now + retries.delay(afterFailures: count)
        adviceEnd = now + ((error as? any RetryAdvice)?.retryAfter ?? .zero)
    }

    /// When the job may run again.
    ///
    /// A changed spec may have removed the cause, so only the advice holds for it.
    func due(generation: Int64?) -> ContinuousClock.Instant {
        generation == self.generation ? max(backoffEnd, adviceEnd) : adviceEnd
    }

    func isForgotten(at now: ContinuousClock.Instant) -> Bool { now > max(backoffEnd, adviceEnd) + Self.memory }
}
