import Model

/// A histogram of durations in `/metrics`, whose edges double.
struct LatencyHistogram: Sendable {
    /// The upper edges of the buckets in seconds, as etcd writes them.
    let edges: [(seconds: Double, series: MetricSeries)]
    let count: MetricSeries

    /// Creates a histogram.
    ///
    /// - Parameters:
    ///   - name: The name of the series without `_bucket`.
    ///   - edges: The edges as etcd writes them.
    init(_ name: String, edges: [String]) {
        self.edges = edges.compactMap { edge in
            Double(edge).map { ($0, MetricSeries("\(name)_bucket", ["le": [edge]])) }
        }
        count = MetricSeries("\(name)_count")
    }

    var series: [MetricSeries] { edges.map(\.series) + [count] }

    /// What a member measured between two rounds.
    struct Window {
        /// The number of measured durations.
        var samples: Double
        /// The edge below which 99 % of them lie, in seconds; nil if they exceed the last edge, or without samples.
        var p99: Double?
        /// The share of durations above a limit, which is rounded up to an edge.
        fileprivate var below: [(seconds: Double, count: Double)]

        /// The share of durations above the first edge that is not below `seconds`, from 0 to 1.
        func share(above seconds: Double) -> Double {
            guard samples > 0, let edge = below.first(where: { $0.seconds >= seconds * 0.999 }) else { return 0 }
            return 1 - edge.count / samples
        }
    }

    /// The durations that a member measured since the earlier round; nil if it does not have the histogram.
    func window(of reading: CheckupEvidence.Reading) -> Window? {
        guard let samples = reading.growth(of: count) else { return nil }
        let below = edges.compactMap { edge in
            reading.growth(of: edge.series).map { (seconds: edge.seconds, count: $0) }
        }
        guard below.count == edges.count else { return nil }
        let p99 = samples > 0 ? below.first { $0.count >= samples * 0.99 }?.seconds : nil
        return Window(samples: samples, p99: p99, below: below)
    }
}

extension Double {
    /// A duration in seconds as a figure: `16ms`, `1.0s`.
    var secondsFigure: String { Duration.milliseconds((self * 1000).rounded(.up).whole).figure }
}
