import Model

/// The delay before a crashed member is restarted.
///
/// It doubles after each failure, up to a limit.
public struct RestartBackoff: Sendable, Equatable {
    /// The delay after the first failure.
    public var initial: Duration
    public var limit: Duration
    /// The maximum random extension of the delay, as a fraction.
    ///
    /// It prevents members from starting at the same time.
    public var jitter: Double
    /// The minimum run time of a healthy member.
    ///
    /// The next failure after such a run counts as the first one.
    public var healthyAfter: Duration

    public init(
        initial: Duration = .milliseconds(250), limit: Duration = .seconds(60), jitter: Double = 0.2,
        healthyAfter: Duration = .seconds(30)
    ) {
        self.initial = initial
        self.limit = limit
        self.jitter = jitter
        self.healthyAfter = healthyAfter
    }

    /// The delay after `failures` consecutive failures.
    ///
    /// `chance` is a random number between 0 and 1.
    public func delay(failures: Int, chance: Double) -> Duration {
        let wait = Backoff(first: initial, cap: limit).delay(afterFailures: failures)
        return wait + wait * (jitter * chance)
    }

    /// The number of consecutive failures after another failure of a process that ran for `lifetime`.
    func failures(after failures: Int, lifetime: Duration) -> Int {
        lifetime >= healthyAfter ? 1 : failures + 1
    }
}
