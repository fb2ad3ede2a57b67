/// How a gateway analyses its traffic.
public struct TrafficAnalysis: Structure {
    /// The number of names by which keys are grouped; nil for the resources of Kubernetes, or else two names.
    public var prefixDepth: Int?
    public var slow: Duration = .milliseconds(100)
    public var large: ByteCount = .mebibytes(1)
    /// A prefix without a read for this time is unread.
    public var coldAfter: Duration = .seconds(168 * 3600)
    public var growth: TrafficGrowthLimits = TrafficGrowthLimits()

    public init() {}

    public static let fields: [Field<TrafficAnalysis>] = [
        Field(
            "prefixDepth", \.prefixDepth,
            "The number of names by which `lodestone top` groups keys; by default a Kubernetes resource, or two names.",
            .range(1...16)),
        Field(
            "slow", \.slow, "A request that takes this long is listed as slow.",
            .between(.milliseconds(1), .seconds(3600))),
        Field("large", \.large, "A request or an answer of this size is listed as large."),
        Field(
            "coldAfter", \.coldAfter, "The keyspace report shows a prefix without a read for this time as unread.",
            .between(.seconds(1), .seconds(366 * 86400))),
        Field("growth", \.growth, "When the traffic of a client is a finding."),
    ]
}

/// The limits beyond which the traffic of a client has grown abnormally.
public struct TrafficGrowthLimits: Structure {
    /// How many times its usual traffic a client must cause.
    public var factor: Int = 5
    /// Fewer requests are no finding.
    public var requestsPerSecond: Int = 200
    /// Fewer bytes are no finding.
    public var bytesPerSecond: ByteCount = .mebibytes(10)
    public var learnFor: Duration = .seconds(600)

    public init() {}

    public static let fields: [Field<TrafficGrowthLimits>] = [
        Field("factor", \.factor, "How many times its usual traffic a client must cause.", .range(2...1_000_000)),
        Field(
            "requestsPerSecond", \.requestsPerSecond, "Fewer requests of a client are no finding.",
            .range(1...100_000_000)),
        Field("bytesPerSecond", \.bytesPerSecond, "Fewer bytes of a client are no finding."),
        Field(
            "learnFor", \.learnFor, "How long a new instance learns the usual traffic before it judges.",
            .between(.seconds(1), .seconds(86400))),
    ]
}
