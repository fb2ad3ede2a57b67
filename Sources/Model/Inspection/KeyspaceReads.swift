/// How far the gateways of a cluster know which keys are read.
public struct KeyspaceReads: Structure {
    public var time: Timestamp = Timestamp(secondsSinceEpoch: 0)
    /// The time since which all reads are known; nil if some may be missing now.
    public var since: Timestamp?
    /// A prefix without a read for this time is unread.
    public var coldAfter: Duration = .zero
    /// Why the use of prefixes without a read is unknown; empty if it is known.
    public var message: String = ""
    public var comparison: ReadComparison?

    public init() {}

    public static let fields: [Field<KeyspaceReads>] = [
        Field("time", \.time, "When the gateways were asked."),
        Field("since", \.since, "The time since which all reads are known; missing if some may be missing now."),
        Field("coldAfter", \.coldAfter, "A prefix without a read for this time is unread."),
        Field("message", \.message, "Why the use of prefixes without a read is unknown; empty if it is known."),
        Field(
            "comparison", \.comparison, "The last comparison of the reads at the members with those at the gateways."),
    ]
}

/// The counters with which clients are found that bypass the gateways.
public struct ReadComparison: Structure {
    public var time: Timestamp = Timestamp(secondsSinceEpoch: 0)
    /// The time since which no such client was noticed.
    public var since: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var bypassTime: Timestamp?
    public var members: [String: Int64] = [:]
    public var gateways: Int64 = 0

    public init() {}

    public static let fields: [Field<ReadComparison>] = [
        Field("time", \.time, "When the counters were read."),
        Field("since", \.since, "The time since which no such client was noticed."),
        Field("bypassTime", \.bypassTime, "When such a client was last noticed."),
        Field("members", \.members, "The Range calls that each member has received."),
        Field("gateways", \.gateways, "The Range calls that the gateways have passed on."),
    ]
}

/// How clients use the keys with one prefix.
public enum PrefixUse: String, Choice {
    /// A client has read keys recently.
    case read = "Read"
    /// No client has read keys, but one watches them, as kube-apiserver does for its cache.
    case onlyWatched = "OnlyWatched"
    /// No client has read or watched keys for a long time.
    case unread = "Unread"
    /// No read is known, but some may be missing from the record.
    case unknown = "Unknown"
}
