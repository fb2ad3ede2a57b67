/// A random variation of a duration, as a share in both directions.
public struct Jitter: Sendable, Equatable {
    /// The share, from 0 (none) to below 1.
    public let share: Double

    /// Creates a variation of up to `share` in both directions.
    public init(_ share: Double) {
        precondition((0..<1).contains(share), "the share must be between 0 and 1")
        self.share = share
    }

    /// The duration, changed at random; the mean stays the same.
    public func applied(to span: Duration, using random: inout some RandomNumberGenerator) -> Duration {
        share == 0 ? span : span * Double.random(in: (1 - share)...(1 + share), using: &random)
    }
}
