import HTTP2
import Synchronization

/// Sends gRPC calls to one server.
///
/// Copies of a channel, and separate channels to the same endpoint, share their connections. Up to eight small and four
/// large calls run at the same time, each on its own connection, which later calls use again. Calls of the lane `shared`
/// use one connection together, and streams have separate ones. When the last copy is released, its idle connections are closed.
///
/// We write gRPC on libnghttp2, because a failed write may be retried only if it was not sent. Libraries for gRPC do
/// not report that.
public struct GRPCChannel: Sendable {
    public let endpoint: Endpoint
    private let engine: HTTPEngine
    private let pool: EndpointPool
    private let name: String

    /// Creates a channel.
    ///
    /// It connects at the first call.
    public init(engine: HTTPEngine, endpoint: Endpoint) {
        self.engine = engine
        self.endpoint = endpoint
        pool = engine.pool(for: endpoint, .grpc)
        name = endpoint.url
    }

    /// Sends one message and waits for its answer.
    ///
    /// Cancelling the task cancels the call.
    ///
    /// - Parameters:
    ///   - method: the service and the method, such as `/etcdserverpb.KV/Range`.
    ///   - request: the encoded message.
    ///   - options: the deadline and the other options.
    /// - Returns: the answer.
    /// - Throws: `GRPCError`, which shows whether the request may have taken effect.
    public func unary(
        _ method: String, _ request: [UInt8], options: CallOptions = CallOptions()
    ) async throws(GRPCError) -> GRPCMessage {
        let verdict = GRPCVerdict(endpoint: name, isIdempotent: options.isIdempotent)
        var call = TransferRequest(
            kind: .call, method: "POST", path: method,
            fields: try GRPCRequestHeaders.make(endpoint, method: method, metadata: options.metadata),
            body: .bytes(PinnedBody(framing: request)), deadline: .after(options.timeout), lane: options.lane,
            isIdempotent: options.isIdempotent)
        // Frequent small questions spare the server a timer; they are reset when their time is over.
        if !call.isShared { call.serverGrace = .milliseconds(100) }
        let transfer = Transfer(call, on: pool)
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { caller in
                transfer.observer = GRPCUnaryCall(verdict, limit: options.answerLimit, caller)
                engine.loop.start(transfer)
            }
        } onCancel: {
            engine.loop.post(.cancel(transfer))
        }
        return try result.get()
    }

    /// Opens a stream of messages in both directions on a separate connection.
    ///
    /// If only the server streams, use `open(_:sending:options:)`. All errors, including an invalid header, are
    /// reported when the stream is read.
    public func open(_ method: String, options: CallOptions = CallOptions()) -> GRPCStream {
        GRPCStream(engine: engine, pool: pool, method: method, options: options)
    }

    /// Sends one message and opens the stream of its answers on a separate connection.
    public func open(_ method: String, sending request: [UInt8], options: CallOptions = CallOptions()) -> GRPCStream {
        GRPCStream(engine: engine, pool: pool, method: method, options: options, request: request)
    }

    /// How often the server or the network has ended the connection of the lane `shared`.
    public var lostConnections: Int { pool.lostSharedConnections.load(ordering: .relaxed) }

    /// Closes the idle connections to this server, including those of other channels.
    ///
    /// Running calls continue, and a later call opens a new connection.
    public func close() { engine.loop.post(.closeIdleOf(pool)) }
}
