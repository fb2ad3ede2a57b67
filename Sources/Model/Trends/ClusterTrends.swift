/// The figures of a cluster over time, with the changes that the controller made.
///
/// All series have the same length. The value at an index is about the step that begins at `start + step * index`; the
/// last step is not over yet. A stored value differs from the measured one by less than 0.1 %.
public struct ClusterTrends: Structure {
    /// A known value.
    public struct Point: Sendable, Equatable {
        /// When its step begins.
        public var time: Timestamp
        /// The value, in the unit of its metric.
        public var value: Double

        public init(time: Timestamp, value: Double) { (self.time, self.value) = (time, value) }
    }

    public var namespace: String = ""
    public var cluster: String = ""
    /// When the first step begins.
    public var start: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var step: Duration = .seconds(60)
    public var series: [String: TrendSeries] = [:]
    /// The changes that the controller made in this time, oldest first.
    public var marks: [TrendMark] = []
    /// Why values are missing; empty if no reason is known.
    public var message: String = ""

    /// Creates trends without values.
    public init() {}

    public init(start: Timestamp, step: Duration, _ series: [TrendMetric: [Double?]], marks: [TrendMark] = []) {
        (self.start, self.step, self.marks) = (start, step, marks)
        for (metric, values) in series { self[metric] = values }
    }

    public static let fields: [Field<ClusterTrends>] = [
        Field("namespace", \.namespace, "The namespace of the cluster."),
        Field("cluster", \.cluster, "The name of the cluster."),
        Field("start", \.start, "When the first step begins."),
        Field("step", \.step, "The time of one value."),
        Field("series", \.series, "The values of each metric, oldest first; null where a value is unknown."),
        Field("marks", \.marks, "The changes that the controller made in this time, oldest first."),
        Field("message", \.message, "Why values are missing."),
    ]

    /// The values of a metric, oldest first; nil where one is unknown, and none if the metric was not read.
    public subscript(metric: TrendMetric) -> [Double?] {
        get { series[metric.rawValue]?.values ?? [] }
        set { series[metric.rawValue] = TrendSeries(newValue) }
    }

    /// The known values of the steps that begin at or after `from` and before `until`, oldest first.
    public func points(of metric: TrendMetric, from: Timestamp? = nil, until: Timestamp? = nil) -> [Point] {
        self[metric].enumerated().compactMap { index, value in
            let time = start + step * index
            guard let value, time >= from ?? time, until.map({ time < $0 }) ?? true else { return nil }
            return Point(time: time, value: value)
        }
    }

    /// Whether the controller changed the cluster in the step that begins at a time, or within `margin` before it.
    public func isMarked(_ time: Timestamp, margin: Duration = .zero) -> Bool {
        marks.contains { $0.time < time + step && $0.end + margin >= time }
    }
}
