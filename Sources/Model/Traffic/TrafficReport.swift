/// Who does what at one or several instances of a gateway; values and tokens are never part of it.
///
/// Names of keys and clients are text in which bytes that are not printable are written as `\xNN`.
public struct TrafficReport: Structure {
    public var time: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var window: Duration = .zero
    /// The number of names by which resources are grouped; nil for the default grouping.
    public var prefixDepth: Int?
    public var knowsUsual: Bool = false
    /// The traffic in a second.
    public var perSecond: TrafficRates = TrafficRates()
    /// The clients, those that keep etcd busiest first.
    public var clients: [ClientTraffic] = []
    /// The traffic by verb and prefix, what keeps etcd busiest first.
    public var resources: [KeyTraffic] = []
    public var readKeys: [KeyTraffic] = []
    public var writtenKeys: [KeyTraffic] = []
    public var members: [MemberTraffic] = []
    /// The latest slow requests, newest first.
    public var slowRequests: [NotableRequest] = []
    /// The latest large requests and answers, newest first.
    public var largeRequests: [NotableRequest] = []
    public var totals: [VerbTotals] = []

    public init() {}

    public static let fields: [Field<TrafficReport>] = [
        Field("time", \.time, "When the figures were taken."),
        Field("window", \.window, "The time before it over which the rates are averaged."),
        Field(
            "prefixDepth", \.prefixDepth,
            "The number of names by which resources are grouped; missing for the default grouping."),
        Field(
            "knowsUsual", \.knowsUsual,
            "Whether the instances have run long enough to know the usual traffic of clients."),
        Field("perSecond", \.perSecond, "The traffic in a second."),
        Field("clients", \.clients, "The clients, those that keep etcd busiest first."),
        Field("resources", \.resources, "The traffic by verb and prefix, what keeps etcd busiest first."),
        Field("readKeys", \.readKeys, "The keys and ranges with the most reads."),
        Field("writtenKeys", \.writtenKeys, "The keys and ranges with the most writes and deletions."),
        Field("members", \.members, "The members, by name."),
        Field("slowRequests", \.slowRequests, "The latest slow requests, newest first."),
        Field("largeRequests", \.largeRequests, "The latest large requests and answers, newest first."),
        Field("totals", \.totals, "The counters since the start of the instances, by verb."),
    ]
}

extension TrafficReport {
    /// The most rows of a list, other than that of clients.
    public static let mostRows: Int = 20

    /// Adds up the reports of several instances; nil if there is none.
    ///
    /// A row that is missing from the list of one instance lacks that part of its traffic.
    public init?(merging reports: [TrafficReport]) {
        guard let first = reports.first else { return nil }
        self = first
        for other in reports.dropFirst() {
            (time, window) = (max(time, other.time), max(window, other.window))
            prefixDepth = prefixDepth ?? other.prefixDepth
            knowsUsual = knowsUsual && other.knowsUsual
            perSecond.add(other.perSecond)
            Self.add(other.clients, to: &clients, by: { [$0.user, $0.certificateName, $0.address] }) { $0.add($1) }
            Self.add(other.resources, to: &resources)
            Self.add(other.readKeys, to: &readKeys)
            Self.add(other.writtenKeys, to: &writtenKeys)
            Self.add(other.members, to: &members, by: { [$0.member] }) { sum, more in
                sum.connections += more.connections
                sum.calls += more.calls
                sum.watches += more.watches
                sum.perSecond.add(more.perSecond)
            }
            slowRequests += other.slowRequests
            largeRequests += other.largeRequests
            Self.add(other.totals, to: &totals, by: { [$0.verb.rawValue] }) { $0.add($1) }
        }
        sort()
    }

    /// Sorts all lists, and cuts those of keys and requests.
    public mutating func sort() {
        func best(_ rows: [KeyTraffic], _ measure: (TrafficRates) -> Double) -> [KeyTraffic] {
            let sorted = rows.sorted { (measure($1.perSecond), $0.key) < (measure($0.perSecond), $1.key) }
            return Array(sorted.prefix(Self.mostRows))
        }
        clients.sort { ($1.load, $0.name, $0.address) < ($0.load, $1.name, $1.address) }
        resources = best(resources) { $0.load }
        readKeys = best(readKeys) { $0.requests }
        writtenKeys = best(writtenKeys) { $0.requests }
        members.sort { $0.member < $1.member }
        slowRequests = Array(slowRequests.sorted { $0.time > $1.time }.prefix(Self.mostRows))
        largeRequests = Array(largeRequests.sorted { $0.time > $1.time }.prefix(Self.mostRows))
        totals.sort { $0.verb.index < $1.verb.index }
    }

    private static func add(_ more: [KeyTraffic], to rows: inout [KeyTraffic]) {
        add(more, to: &rows, by: { [$0.key, $0.verb.rawValue, "\($0.isRange)"] }) { sum, more in
            if more.perSecond.requests > sum.perSecond.requests { sum.client = more.client }
            sum.perSecond.add(more.perSecond)
        }
    }

    private static func add<Row>(
        _ more: [Row], to rows: inout [Row], by name: (Row) -> [String], _ sum: (inout Row, Row) -> Void
    ) {
        let places = Dictionary(rows.enumerated().map { (name($1), $0) }) { first, _ in first }
        for row in more {
            if let place = places[name(row)] { sum(&rows[place], row) } else { rows.append(row) }
        }
    }
}
