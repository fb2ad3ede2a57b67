/// What a session allows its peer.
public struct HTTP2Settings: Sendable, Hashable {
    /// How many bytes the peer can send on a stream before they are consumed.
    public var streamWindow: Int = 256 << 10
    /// The same for all streams together.
    public var connectionWindow: Int = 16 << 20
    /// How many requests a server takes at the same time.
    public var maximumStreams: Int = 1000
    /// The limit of one list of headers, with 32 bytes added for each; a larger list resets its stream.
    public var maximumHeaderBytes: Int = 64 << 10
    /// Whether the window of the connection opens as bytes arrive, so that a stalled stream stops no other.
    ///
    /// Otherwise the owner calls `HTTP2Session.consumeConnection`.
    public var opensConnectionWindow: Bool = true
    /// How many streams a client can reset at once.
    ///
    /// libnghttp2's own limit of 1,000 ends the connection of a client whose waiting calls time out together.
    public var resetBurst: Int = 100_000
    /// How many streams a client can reset in a second, in the long run.
    public var resetsPerSecond: Int = 10_000
    /// How many further requests a client begins before it answers a ping with which grpc-go measures the bandwidth.
    ///
    /// The server sends such a ping for each request, unless one is unanswered, and has no time limit for it
    /// (`bdpEstimator`). Late answers keep its windows at 64 KiB, so they suit only small requests.
    public var bandwidthPingDelay: Int = 0

    public init() {}
}
