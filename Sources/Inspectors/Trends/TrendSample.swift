package import Model

/// What one observation says about the figures of a cluster.
package struct TrendSample: Sendable, Equatable {
    /// The minutes since 1970 that the values are about: those since the observation before.
    package var minutes: ClosedRange<Int64>
    /// The weight of the values in a mean: the seconds since the observation before.
    package var weight: Double
    package var values: [TrendMetric: Double]

    package init(minutes: ClosedRange<Int64>, weight: Double = 1, _ values: [TrendMetric: Double]) {
        (self.minutes, self.weight, self.values) = (minutes, weight, values)
    }

    /// Creates a sample without values about the time between two observations, or about one minute.
    init(at time: Timestamp, after earlier: Timestamp?) {
        let last = time.secondsSinceEpoch / 60
        minutes = min(earlier.map { $0.secondsSinceEpoch / 60 + 1 } ?? last, last)...last
        weight = earlier.map { max((time - $0).seconds, 0.001) } ?? 1
        values = Dictionary(minimumCapacity: 12)
    }
}
