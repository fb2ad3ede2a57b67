/// Checks whether a server accepts TCP connections, as the first step of a health check.
public enum TCPProbe {
    /// Opens and closes a connection, and returns the time to open it, without the name resolution.
    ///
    /// - Parameters:
    ///   - host: a host name or an IP address; IPv6 without brackets.
    ///   - port: the TCP port.
    ///   - timeout: the time limit, including the name resolution.
    ///   - engine: the engine that runs the probe, so that no thread is blocked.
    /// - Returns: the time from the first packet to the open connection.
    /// - Throws: `HTTPClientError`. The kind `unavailable` means that the connection was refused or not possible.
    public static func connect(
        host: String, port: Int, timeout: Duration, on engine: HTTPEngine
    ) async throws(HTTPClientError) -> Duration {
        try await connect(to: Endpoint(scheme: .http, host: host, port: port), timeout: timeout, on: engine)
    }

    /// Probes the host and the port of an endpoint in the same way, without TLS.
    public static func connect(
        to endpoint: Endpoint, timeout: Duration, on engine: HTTPEngine
    ) async throws(HTTPClientError) -> Duration {
        let plain = Endpoint(scheme: .http, host: endpoint.host, port: endpoint.port)
        return try await open(plain, timeout: timeout, on: engine).connectTime
    }

    /// Opens and closes a connection, with TLS for an https endpoint.
    static func open(
        _ endpoint: Endpoint, timeout: Duration, on engine: HTTPEngine
    ) async throws(HTTPClientError) -> TransferOutcome {
        let transfer = Transfer(
            TransferRequest(kind: .connect, method: "GET", path: "/", headers: [], deadline: .after(timeout)),
            on: engine.pool(for: endpoint, .http))
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { caller in
                transfer.observer = TCPProbeCall("\(endpoint.host):\(endpoint.port)", caller)
                engine.loop.start(transfer)
            }
        } onCancel: {
            engine.loop.post(.cancel(transfer))
        }
        return try result.get()
    }
}

/// The observer of a connection without a request.
private final class TCPProbeCall: TransferObserver {
    private let endpoint: String
    private let caller: CheckedContinuation<Result<TransferOutcome, HTTPClientError>, Never>

    init(_ endpoint: String, _ caller: CheckedContinuation<Result<TransferOutcome, HTTPClientError>, Never>) {
        self.endpoint = endpoint
        self.caller = caller
    }

    func received(body: UnsafeRawBufferPointer) -> BodyVerdict { .accepted }

    func restarted() {}

    func finished(_ outcome: TransferOutcome) {
        if let failure = outcome.failure {
            caller.resume(
                returning: .failure(HTTPClientError(failure, outcome, endpoint: endpoint, isIdempotent: true)))
        } else {
            caller.resume(returning: .success(outcome))
        }
    }
}
