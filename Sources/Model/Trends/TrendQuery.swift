/// The part of a cluster's trends that a reader wants: a time that ends now, in equal steps.
public struct TrendQuery: Sendable, Equatable {
    /// How long the values of single minutes are kept.
    public static let minutesKept: Duration = .seconds(86400)
    /// How long the values of hours are kept.
    public static let hoursKept: Duration = .seconds(30 * 86400)

    public let range: Duration
    /// The time of one value: whole minutes, or whole hours for a range of more than a day.
    public let step: Duration
    public let metrics: [TrendMetric]

    /// Creates a query; a range or step that is not available becomes the next one that is.
    ///
    /// - Parameters:
    ///   - range: The length of the time, up to 30 days.
    ///   - step: The time of one value; the shortest possible one if nil.
    ///   - metrics: The metrics.
    public init(last range: Duration, step: Duration? = nil, metrics: [TrendMetric] = TrendMetric.allCases) {
        self.range = min(max(range, .seconds(60)), Self.hoursKept)
        let unit: Duration = .seconds(self.range > Self.minutesKept ? 3600 : 60)
        self.step = unit * Int((min(max(step ?? unit, unit), self.range) / unit).rounded(.up))
        self.metrics = metrics
    }

    /// The parameters of a request to the API.
    public var parameters: [(String, String)] {
        [("range", range.goText), ("step", step.goText), ("metrics", metrics.map(\.rawValue).joined(separator: ","))]
    }
}
