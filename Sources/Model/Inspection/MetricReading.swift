/// One number of a member's `/metrics`: the sum of all samples of a series whose labels match.
public struct MetricSeries: Sendable, Hashable {
    /// The name of the series, such as `etcd_server_has_leader`.
    public let name: String
    /// The values that labels may have; labels that are not named may have any value.
    public let labels: [String: Set<String>]

    public init(_ name: String, _ labels: [String: Set<String>] = [:]) {
        self.name = name
        self.labels = labels
    }
}

/// The series that inspections need; all others are skipped when a member's `/metrics` are read.
public struct MetricSelection: Sendable, Equatable {
    /// The series, each once.
    public let series: [MetricSeries]
    fileprivate let places: [MetricSeries: Int]

    /// Creates a selection; repeated series count once.
    public init(_ series: [MetricSeries]) {
        var places: [MetricSeries: Int] = [:]
        var unique: [MetricSeries] = []
        for one in series where places[one] == nil {
            places[one] = unique.count
            unique.append(one)
        }
        self.series = unique
        self.places = places
    }

    /// Whether two selections have the same series in the same order.
    public static func == (left: MetricSelection, right: MetricSelection) -> Bool { left.series == right.series }
}

/// The selected numbers of one member's `/metrics`.
public struct MetricReading: Sendable, Equatable {
    /// The series that were looked for.
    public let selection: MetricSelection
    /// One value for each series of the selection; `missing` if the member does not have the series.
    private var values: [Double]
    /// No series of etcd has this value, and it is equal to itself.
    private static let missing = -Double.infinity

    /// Creates a reading without values.
    public init(_ selection: MetricSelection) {
        self.selection = selection
        values = Array(repeating: Self.missing, count: selection.series.count)
    }

    /// The value of a series; nil if the member does not have it, or if it was not selected.
    public subscript(series: MetricSeries) -> Double? {
        guard let place = selection.places[series], values[place] != Self.missing else { return nil }
        return values[place]
    }

    /// Adds a sample to the sum of the series at a place in the selection.
    public mutating func add(_ value: Double, at place: Int) {
        values[place] = values[place] == Self.missing ? value : values[place] + value
    }
}
