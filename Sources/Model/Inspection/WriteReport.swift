/// Which keys are written, as a short watch on all of them has seen it; values are never part of it.
public struct WriteReport: Structure {
    public var time = Timestamp(secondsSinceEpoch: 0)
    public var source = ""
    /// How long the writes were counted; short if there were very many.
    public var duration = Duration.zero
    public var writes: Int64 = 0
    /// The prefixes with the most writes, the most written first: `/registry/leases/`.
    public var prefixes: [WrittenPrefix] = []

    public init() {}

    public static let fields: [Field<WriteReport>] = [
        Field("time", \.time, "When the watch began."),
        Field("source", \.source, "The member that sent the writes."),
        Field("duration", \.duration, "How long the writes were counted."),
        Field("writes", \.writes, "The number of writes, including deletions."),
        Field("prefixes", \.prefixes, "The prefixes with the most writes, the most written first."),
    ]

    /// How many of a number of writes there were in a second.
    public func rate(of writes: Int64) -> Double {
        duration > .zero ? Double(writes) / duration.seconds : 0
    }

    /// The share of a prefix in all writes, in percent.
    public func percent(of prefix: WrittenPrefix) -> Int64 { prefix.writes * 100 / max(writes, 1) }
}

/// The writes to keys with one prefix.
public struct WrittenPrefix: Structure {
    /// The prefix; empty for keys without one.
    public var prefix = ""
    public var writes: Int64 = 0
    public var deletions: Int64 = 0
    public var bytes = ByteCount(0)

    public init() {}

    public static let fields: [Field<WrittenPrefix>] = [
        Field("prefix", \.prefix, "The prefix; empty for keys without one."),
        Field("writes", \.writes, "The number of writes, including deletions."),
        Field("deletions", \.deletions, "The number of deletions."),
        Field("bytes", \.bytes, "The size of the written keys and values."),
    ]
}
