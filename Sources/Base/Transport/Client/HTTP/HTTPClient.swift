import HTTP2

/// Sends HTTP/1.1 requests to one server, through libcurl.
///
/// Copies of a client, and separate clients for the same endpoint, share their connections. Up to eight requests run at
/// the same time. Streams have separate connections. Redirects are not followed.
public struct HTTPClient: Sendable {
    public let endpoint: Endpoint
    private let engine: HTTPEngine
    private let pool: EndpointPool
    /// The connections for gRPC, if simple requests use them too.
    private let shared: EndpointPool?

    /// Creates a client.
    ///
    /// It connects at the first request. With TLS, etcd serves its pages on the connections for gRPC too. If the client
    /// `sharesConnection`, a GET without headers therefore joins the lane `shared`, and needs no handshake.
    public init(engine: HTTPEngine, endpoint: Endpoint, sharesConnection: Bool = false) {
        shared = sharesConnection && endpoint.scheme == .https ? engine.pool(for: endpoint, .grpc) : nil
        self.engine = engine
        self.endpoint = endpoint
        pool = engine.pool(for: endpoint, .http)
    }

    /// Sends a request and reads the whole answer.
    ///
    /// Cancelling the task cancels the request. A status of 400 or higher is not an error.
    public func send(_ request: HTTPClientRequest) async throws(HTTPClientError) -> HTTPClientResponse {
        let own: Transfer = try transfer(request, .call)
        guard let shared, request.method == "GET", request.headers.isEmpty else { return try await run(own, request) }
        var joining: TransferRequest = own.request
        (joining.lane, joining.fields) = (.shared, HTTP2Headers("GET", request.path, at: endpoint))
        do {
            let answer: HTTPClientResponse = try await run(Transfer(joining, on: shared), request)
            if answer.status == 200 || answer.status == 404 { return answer }
        } catch {
            guard error.kind == .unavailable else { throw error }
        }
        // A proxy may take everything that comes over HTTP/2 for gRPC.
        return try await run(own, request)
    }

    private func run(_ transfer: Transfer, _ request: HTTPClientRequest) async throws(HTTPClientError)
        -> HTTPClientResponse
    {
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { caller in
                transfer.observer = HTTPClientCall(endpoint.url, request, caller)
                engine.loop.start(transfer)
            }
        } onCancel: {
            engine.loop.post(.cancel(transfer))
        }
        return try result.get()
    }

    /// Sends a request and waits for the header of the answer.
    ///
    /// The body is then read in parts.
    ///
    /// Cancelling the task cancels the request, also while the body is read.
    public func stream(_ request: HTTPClientRequest) async throws(HTTPClientError) -> HTTPClientStream {
        let transfer = try transfer(request, .stream)
        let call = HTTPClientStreamCall(endpoint.url)
        transfer.observer = call
        engine.loop.start(transfer)
        // From now on, releasing this object ends the transfer.
        let body = HTTPClientStream.Body(call: call, transfer: transfer, engine: engine)
        return HTTPClientStream(head: try await body.head(), body: body)
    }

    /// Closes the idle connections to this server.
    ///
    /// Running requests continue, and a later request opens a new connection.
    public func close() { engine.loop.post(.closeIdle(pool.key)) }

    private func transfer(
        _ request: HTTPClientRequest, _ kind: TransferRequest.Kind
    ) throws(HTTPClientError) -> Transfer {
        do throws(HTTPClientError.Invalid) {
            return Transfer(try request.transferRequest(kind), on: pool)
        } catch {
            throw HTTPClientError(error, endpoint: endpoint.url)
        }
    }
}
