public import Model
public import Transport

/// A client of one member of an etcd cluster.
///
/// Operators need the state of each member: its lag, its data and its free space. A client therefore uses only its own
/// endpoint, never another one. `EtcdEndpoints` tries several members.
///
/// The calls are in separate files for each service: `EtcdClient+KV`, `+Watch`, `+Lease`, `+Cluster`, `+Maintenance`,
/// `+Auth`. Each call has a deadline, ends when its task is cancelled, and throws `EtcdError`.
public struct EtcdClient: Sendable {
    public let endpoint: Endpoint
    /// The default time limit of a call.
    ///
    /// The server gives up after 5 s plus two election timeouts, which is 7 s by default. A client with a shorter limit
    /// does not receive the reason.
    public let timeout: Duration

    /// The member whose answers count; nil for any member that answers at the endpoint.
    ///
    /// The answer of another member is the error `otherMember`. For calls that change a member, use `MemberConnection`.
    public var member: MemberKey?
    /// Whether the answers of the cluster with an ID must not be used; nil if all may.
    public var isBarred: (@Sendable (_ clusterID: ClusterID) -> Bool)?
    /// Records how long a hash or a range has held the member; callers report their watches from the past.
    public var noteHold: (@Sendable (Duration) -> Void)?
    /// Refuses lists of leases that are too long; nil allows all.
    package var leaseLists: LeaseListGuard?
    /// The register of open snapshots; nil if they need no turn.
    package var snapshots: SnapshotAccess?
    /// The size in bytes above which a call fails with `answerTooLarge`; see `PageLimit`.
    var answerLimit: Int?

    /// Whether all small idempotent calls use one connection.
    private let sharesConnection: Bool

    let channel: GRPCChannel
    let http: HTTPClient
    private let session: AuthSession?

    /// Creates a client.
    ///
    /// It sends no request yet.
    ///
    /// - Parameters:
    ///   - engine: the engine for the connections.
    ///   - endpoint: the endpoint of the member.
    ///   - credentials: the user; nil for requests without one.
    ///   - others: other members of the cluster. A learner accepts their tokens, but it issues none.
    ///   - timeout: the default time limit of a call.
    ///   - sharesConnection: whether all small idempotent calls use one connection, which suits frequent questions to
    ///     many members.
    public init(
        engine: HTTPEngine, endpoint: Endpoint, credentials: EtcdCredentials? = nil, others: [Endpoint] = [],
        timeout: Duration = .seconds(8), sharesConnection: Bool = false
    ) {
        self.endpoint = endpoint
        self.timeout = timeout
        self.sharesConnection = sharesConnection
        let channel = GRPCChannel(engine: engine, endpoint: endpoint)
        self.channel = channel
        http = HTTPClient(engine: engine, endpoint: endpoint, sharesConnection: sharesConnection)
        session = credentials.map { credentials in
            AuthSession(at: endpoint.url) { () async throws(EtcdError) in
                do throws(EtcdError) {
                    return try await Self.authenticate(
                        credentials, over: channel, timeout: timeout, lane: sharesConnection ? .shared : .unary)
                } catch {
                    guard error.code == .learner, !others.isEmpty else { throw error }
                    return try await Self.authenticate(credentials, at: others, engine, timeout: timeout, error)
                }
            }
        }
    }

    /// How often the member has ended the shared connection, as it does when it stops; 0 if the client shares none.
    public var lostConnections: Int { channel.lostConnections }

    /// Closes idle connections.
    ///
    /// A later call opens new ones.
    public func close() {
        channel.close()
        http.close()
    }

    /// Sends a call and decodes its answer.
    func call<Response>(
        _ method: EtcdMethod, timeout: Duration? = nil, isIdempotent: Bool? = nil, lane: Lane = .unary,
        _ request: (inout ProtobufWriter) -> Void = { _ in },
        decode: (GRPCMessage) throws(ProtobufError) -> Response
    ) async throws(EtcdError) -> Response {
        var writer = ProtobufWriter()
        request(&writer)
        let options = CallOptions(
            timeout: timeout ?? self.timeout, isIdempotent: isIdempotent ?? method.isIdempotent,
            lane: lane == .unary && sharesConnection ? .shared : lane)
        let message = try await unary(method, writer.bytes, options)
        if member != nil || isBarred != nil, let header = try? message.decode(HeaderResponse.init(decoding:)).header {
            if isBarred?(header.clusterID) ?? false {
                throw EtcdError(
                    .otherCluster, "the cluster there belongs to another namespace", endpoint: endpoint.url,
                    isIdempotent: options.isIdempotent)
            }
            try member?.requireOwn(header, from: endpoint.url)
        }
        do {
            return try decode(message)
        } catch {
            throw malformed(error, isIdempotent: options.isIdempotent)
        }
    }

    /// Sends a call and decodes its answer as a message of one type.
    func call<Response: DecodableMessage>(
        _ method: EtcdMethod, timeout: Duration? = nil, isIdempotent: Bool? = nil,
        _ request: (inout ProtobufWriter) -> Void = { _ in }
    ) async throws(EtcdError) -> Response {
        try await call(method, timeout: timeout, isIdempotent: isIdempotent, request) {
            (message) throws(ProtobufError) in
            try message.decode(Response.init(decoding:))
        }
    }

    /// Sends a call with the token of the session, and again with a new token if the member does not know the old one.
    func unary(
        _ method: EtcdMethod, _ request: [UInt8], _ options: CallOptions
    ) async throws(EtcdError) -> GRPCMessage {
        try await authorized(within: options.timeout) { (token) throws(EtcdError) in
            var options = options
            options.metadata = token?.metadata ?? []
            options.answerLimit = answerLimit
            do throws(GRPCError) {
                return try await channel.unary(method.path, request, options: options)
            } catch {
                throw EtcdError(error, isIdempotent: options.isIdempotent)
            }
        }
    }

    /// Makes a call with the token of the session, and once more with a new token if the member refuses the old one.
    ///
    /// Without a token, it waits at most `limit` for one, because the member may hang. A member that has refused a token
    /// answers, so it gets the full time of a login.
    func authorized<Result>(
        within limit: Duration? = nil, _ call: (AuthSession.Token?) async throws(EtcdError) -> Result
    ) async throws(EtcdError) -> Result {
        guard let session else { return try await call(nil) }
        // A login that reaches its own limit shows the reason.
        let token = try await session.token(within: limit.flatMap { $0 < timeout ? $0 : nil })
        do {
            return try await call(token)
        } catch {
            await note(error, of: token)
            guard token.isRefused(by: error.code) else { throw error }
            let renewed = try await session.token(afterRefusalOf: token)
            // Authentication is still disabled, so the error has another cause.
            guard !renewed.metadata.isEmpty || !token.metadata.isEmpty else { throw error }
            return try await call(renewed)
        }
    }

    /// Notes that a call or a stream with a token failed.
    func note(_ failure: EtcdError, of token: AuthSession.Token?) async {
        if let token, failure.code == .timeout { await session?.doubt(token) }
    }

    /// Renews the token if the member refuses it, before a stream that shows a refusal only to its reader.
    func confirmToken() async {
        guard session != nil else { return }
        // The stream reports all other problems itself.
        _ = try? await range(RangeRequest(.key([0]), content: .countOnly, isSerializable: true))
    }

    /// Opens a stream with the token of the session.
    ///
    /// If the member rejected the current token (`refused`), a new one is requested.
    func open(
        _ method: EtcdMethod, sending request: [UInt8]? = nil, metadata: [(name: String, value: String)] = [],
        timeout: Duration? = nil, idleTimeout: Duration?, partSize: Int? = nil, isUnhurried: Bool = false,
        afterRefusalOf refused: AuthSession.Token? = nil
    ) async throws(EtcdError) -> (stream: GRPCStream, token: AuthSession.Token?) {
        let token = try await session?.token(afterRefusalOf: refused)
        var options = CallOptions(
            timeout: timeout ?? self.timeout, metadata: metadata + (token?.metadata ?? []),
            isIdempotent: method.isIdempotent, idleTimeout: idleTimeout)
        options.partSize = partSize
        options.isUnhurried = isUnhurried
        guard let request else { return (channel.open(method.path, options: options), token) }
        return (channel.open(method.path, sending: request, options: options), token)
    }

    /// The request metadata with the token of the session.
    ///
    /// If the member may have forgotten the token, a new one is requested.
    func metadata(renewing isStale: Bool) async throws(EtcdError) -> [(name: String, value: String)] {
        guard let session else { return [] }
        let token = try await session.token()
        return isStale ? try await session.token(afterRefusalOf: token).metadata : token.metadata
    }

    /// The error for an answer that cannot be decoded.
    func malformed(_ error: ProtobufError, isIdempotent: Bool = true) -> EtcdError {
        EtcdError(
            .malformedResponse, error.description, endpoint: endpoint.url, wasSent: .yes, isIdempotent: isIdempotent)
    }

    /// Requests a token from the first of several members that issues one.
    private static func authenticate(
        _ credentials: EtcdCredentials, at members: [Endpoint], _ engine: HTTPEngine, timeout: Duration,
        _ refusal: EtcdError
    ) async throws(EtcdError) -> String {
        var failure = refusal
        for member in members {
            let channel = GRPCChannel(engine: engine, endpoint: member)
            defer { channel.close() }
            do throws(EtcdError) {
                return try await authenticate(credentials, over: channel, timeout: timeout)
            } catch {
                failure = error
                guard error.isRetryable || error.code == .learner else { break }
            }
        }
        throw failure
    }

    static func authenticate(
        _ credentials: EtcdCredentials, over channel: GRPCChannel, timeout: Duration, lane: Lane = .unary
    ) async throws(EtcdError) -> String {
        var writer = ProtobufWriter()
        writer.string(1, credentials.user)
        writer.string(2, credentials.password)
        let message: GRPCMessage
        do {
            message = try await channel.unary(
                EtcdMethod.authenticate.path, writer.bytes,
                options: CallOptions(timeout: timeout, isIdempotent: true, lane: lane))
        } catch {
            throw EtcdError(error, isIdempotent: true)
        }
        do {
            return try message.decode(AuthenticateResponse.init(decoding:)).token
        } catch {
            throw EtcdError(.malformedResponse, error.description, endpoint: channel.endpoint.url, isIdempotent: true)
        }
    }
}
