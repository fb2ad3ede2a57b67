/// The deadline, the metadata and the retry rules of a call.
public struct CallOptions: Sendable {
    /// The time limit of the call, including the wait for a free connection.
    ///
    /// For a stream it applies only until the request is sent. After that only `idleTimeout` applies.
    public var timeout: Duration
    /// Additional request headers.
    ///
    /// etcd supports `token` and `hasleader`.
    public var metadata: [(name: String, value: String)]
    /// Whether the request can be sent twice without harm.
    ///
    /// This determines whether a request is retried after it was sent.
    public var isIdempotent: Bool
    /// The connections that the call can use.
    public var lane: Lane
    /// The longest time without data from the server before a stream fails; nil for no limit.
    ///
    /// Time during which a slow reader stops the connection from being read does not count.
    public var idleTimeout: Duration?
    /// The size in bytes above which the answer of a unary call is refused before it needs memory; nil for any size.
    ///
    /// The call then fails with `resourceExhausted`.
    public var answerLimit: Int?
    /// The size in bytes of the parts in which a stream delivers a longer message; nil for whole messages.
    public var partSize: Int?
    /// Whether the answers of a stream may wait up to 10 ms, so that frequent ones are read together.
    public var isUnhurried: Bool = false

    public init(
        timeout: Duration = .seconds(5), metadata: [(name: String, value: String)] = [], isIdempotent: Bool = false,
        lane: Lane = .unary, idleTimeout: Duration? = nil
    ) {
        self.timeout = timeout
        self.metadata = metadata
        self.isIdempotent = isIdempotent
        self.lane = lane
        self.idleTimeout = idleTimeout
    }
}

/// The connections of a call.
///
/// Separate lanes prevent small probes from waiting behind pages of a megabyte.
public enum Lane: Sendable, Hashable, CaseIterable {
    /// Small calls, at most 8 at the same time for each endpoint.
    case unary
    /// Large answers, at most 4 at the same time for each endpoint.
    case bulk
    /// Small idempotent calls, all over one connection to each endpoint, which costs the least for frequent calls.
    ///
    /// A call that is not idempotent uses a connection like those of `unary`.
    case shared

    /// The number of calls that run at the same time for each endpoint.
    ///
    /// Further calls wait.
    var width: Int {
        switch self {
        case .unary, .shared: 8
        case .bulk: 4
        }
    }
}
