public import Model

/// What happened to the fleet in a period, with all the sentences that the command and the dashboard show.
///
/// The sentences contain no control characters, and their times are in UTC.
public struct PeriodReport: Structure {
    public var since: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var until: Timestamp = Timestamp(secondsSinceEpoch: 0)
    /// The start of the part of the period that the history covers.
    public var knownSince: Timestamp = Timestamp(secondsSinceEpoch: 0)
    /// The worst state of the clusters and the controller; it is not OK if a part of the period is unknown.
    public var state: ReportState = .unknown
    public var summary: String = ""
    public var notes: [String] = []
    /// Oldest first.
    public var entries: [PeriodEntry] = []
    public var omittedEntries: Int = 0
    /// Most severe state first.
    public var clusters: [PeriodCluster] = []

    public init() {}

    public static let fields: [Field<PeriodReport>] = [
        Field("since", \.since, "The start of the period.", required: true),
        Field("until", \.until, "The end of the period, which is the time of the report."),
        Field("knownSince", \.knownSince, "The start of the part of the period that the history covers."),
        Field("state", \.state, "The worst state in the period: Critical, Attention, Unknown or OK."),
        Field("summary", \.summary, "One sentence on the period."),
        Field("notes", \.notes, "Sentences on what the report does not show."),
        Field("entries", \.entries, "Incidents, changes and unknown times, oldest first."),
        Field("omittedEntries", \.omittedEntries, "The number of less severe entries that were left out."),
        Field("clusters", \.clusters, "The figures of each cluster, most severe state first."),
    ]
}
