/// The traffic in one second, averaged over a window.
public struct TrafficRates: Structure {
    public var requests: Double = 0
    public var answers: Double = 0
    public var errors: Double = 0
    public var requestBytes: Double = 0
    public var responseBytes: Double = 0
    public var scannedKeys: Double = 0
    /// The time that the ended calls took together; divided by answers, their mean latency.
    public var waitSeconds: Double = 0

    public init() {}

    public static let fields: [Field<TrafficRates>] = [
        Field("requests", \.requests, "The requests that arrived, with the messages of streams."),
        Field("answers", \.answers, "The calls that ended."),
        Field("errors", \.errors, "The calls that ended with an error."),
        Field("requestBytes", \.requestBytes, "The size of the requests."),
        Field("responseBytes", \.responseBytes, "The size of the answers and of watch events."),
        Field("scannedKeys", \.scannedKeys, "The keys in the ranges that were read or deleted."),
        Field(
            "waitSeconds", \.waitSeconds,
            "The time that the ended calls took together; divided by answers, their mean latency."),
    ]
}

extension TrafficRates {
    /// The size of requests and answers.
    public var bytes: Double { requestBytes + responseBytes }

    /// The mean time of a call in seconds; nil if none has ended.
    public var latency: Double? { answers > 0 ? waitSeconds / answers : nil }

    /// An estimate of the processors that the traffic occupies in etcd, by which lists are sorted.
    ///
    /// The latency would blame the clients that suffer from a flood. On etcd 3.5, a small request took about 60 µs of
    /// a processor, a scanned key 0.3 µs, and a byte 4 ns.
    public var load: Double { requests * 60e-6 + scannedKeys * 0.3e-6 + bytes * 4e-9 }

    public mutating func add(_ other: TrafficRates) {
        requests += other.requests
        answers += other.answers
        errors += other.errors
        requestBytes += other.requestBytes
        responseBytes += other.responseBytes
        scannedKeys += other.scannedKeys
        waitSeconds += other.waitSeconds
    }
}
