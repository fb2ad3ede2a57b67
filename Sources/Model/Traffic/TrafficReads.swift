/// When each prefix was last read through a gateway.
public struct TrafficReads: Structure {
    /// The time since which no read is missing; nil for the reads that other instances have seen.
    public var since: Timestamp?
    public var until: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var ranges: Int64 = 0
    /// The prefixes, in no order.
    public var prefixes: [PrefixReads] = []

    public init() {}

    public static let fields: [Field<TrafficReads>] = [
        Field(
            "since", \.since,
            "The time since which no read is missing; missing for the reads that other instances have seen."),
        Field("until", \.until, "The time of the record."),
        Field("ranges", \.ranges, "The Range calls that members have answered since the start of the process."),
        Field("prefixes", \.prefixes, "The prefixes, in no order."),
    ]
}

/// The last read of the keys with one prefix.
public struct PrefixReads: Structure {
    public var prefix: EtcdKey = EtcdKey()
    public var isWide: Bool = false
    public var read: Timestamp?
    public var watched: Timestamp?

    public init() {}

    public static let fields: [Field<PrefixReads>] = [
        Field("prefix", \.prefix, "The prefix."),
        Field("isWide", \.isWide, "Whether the reads also covered all longer prefixes."),
        Field("read", \.read, "The last read."),
        Field("watched", \.watched, "The last time at which a watch was open."),
    ]
}
