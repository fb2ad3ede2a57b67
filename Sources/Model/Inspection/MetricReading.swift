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

    /// The quota in bytes, which is also right if no flag is set; -1 if it is switched off.
    public static let quota: MetricSeries = MetricSeries("etcd_server_quota_backend_bytes")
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
    /// The name of a selected series with a value that no etcd reports; that value is left out.
    public private(set) var impossibleSeries: String?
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

    /// Adds a sample to the sum of the series at a place in the selection, within the bounds of `MemberNumbers`.
    public mutating func add(_ value: Double, at place: Int) {
        let sum: Double = values[place] == Self.missing ? value : values[place] + value
        switch selection.series[place].name {
        case MetricSeries.quota.name: values[place] = Double(MemberNumbers.quota(sum.whole))
        case "process_max_fds" where sum >= 0: values[place] = min(sum, Double(MemberNumbers.largestAmount))
        // etcd changes these gauges without a lock, and some versions subtract twice.
        case "etcd_debugging_mvcc_watcher_total" where sum < 0 && sum.isFinite,
            "etcd_debugging_mvcc_slow_watcher_total" where sum < 0 && sum.isFinite,
            "etcd_debugging_mvcc_pending_events_total" where sum < 0 && sum.isFinite:
            values[place] = 0
        // A revision of -1 means that there is none.
        case _ where sum >= -1 && sum < Double(MemberNumbers.largestRevision): values[place] = sum
        case let name: impossibleSeries = name
        }
    }
}
