/// The delay before a retry, which doubles with each consecutive failure.
public struct Backoff: Sendable, Equatable {
    /// The longest pause that a server can ask for.
    package static let longestAdvice: Duration = .seconds(3600)

    /// The delay after the first failure.
    public var first: Duration
    public var cap: Duration

    /// Creates a delay that doubles from `first` up to `cap`.
    public init(first: Duration, cap: Duration) {
        self.first = first
        self.cap = cap
    }

    /// The delay after this number of consecutive failures; less than one counts as one.
    public func delay(afterFailures failures: some BinaryInteger) -> Duration {
        var delay = first
        for _ in 1..<Int(max(1, min(failures, 64))) where delay < cap { delay *= 2 }
        return min(delay, cap)
    }
}

/// A failure whose cause may have said when to try again, as a server does with `Retry-After`.
public protocol RetryAdvice: Error {
    /// The shortest delay before a retry; nil if none was named.
    var retryAfter: Duration? { get }
}
