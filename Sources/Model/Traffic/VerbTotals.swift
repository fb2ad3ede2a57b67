/// The counters of one verb since the start of an instance of a gateway.
public struct VerbTotals: Structure {
    public var verb: TrafficVerb = .other
    public var requests: Int64 = 0
    public var errors: Int64 = 0
    public var unavailable: Int64 = 0
    public var requestBytes: Int64 = 0
    public var responseBytes: Int64 = 0
    public var scannedKeys: Int64 = 0
    public var waitSeconds: Double = 0
    /// The ended calls that took up to 1, 4, 16, 64, 256, 1024 and 4096 ms, and longer; each counts once.
    public var latencies: [Int64] = []

    public init() {}

    /// The upper bounds of `latencies` in seconds; the last count has none.
    public static let latencyBounds: [Double] = [0.001, 0.004, 0.016, 0.064, 0.256, 1.024, 4.096]

    public static let fields: [Field<VerbTotals>] = [
        Field("verb", \.verb, "The verb."),
        Field("requests", \.requests, "The requests, with the messages of streams."),
        Field("errors", \.errors, "The calls that ended with an error."),
        Field("unavailable", \.unavailable, "The calls among them that ended as Unavailable."),
        Field("requestBytes", \.requestBytes, "The size of the requests."),
        Field("responseBytes", \.responseBytes, "The size of the answers and of watch events."),
        Field("scannedKeys", \.scannedKeys, "The keys in the ranges that were read or deleted."),
        Field("waitSeconds", \.waitSeconds, "The time that the ended calls took together."),
        Field(
            "latencies", \.latencies,
            "The ended calls that took up to 1, 4, 16, 64, 256, 1024 and 4096 ms, and longer; each counts once."),
    ]
}

extension VerbTotals {
    /// Adds the counters of the same verb at another instance.
    mutating func add(_ other: VerbTotals) {
        requests &+= other.requests
        errors &+= other.errors
        unavailable &+= other.unavailable
        requestBytes &+= other.requestBytes
        responseBytes &+= other.responseBytes
        scannedKeys &+= other.scannedKeys
        waitSeconds += other.waitSeconds
        latencies = zip(latencies, other.latencies).map { $0 &+ $1 }
    }
}
