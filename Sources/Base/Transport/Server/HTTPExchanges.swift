import Synchronization

/// All current requests of a server.
final class HTTPExchanges: Sendable {
    private struct State {
        var open: [ObjectIdentifier: HTTPExchange] = [:]
        var isStopping = false
        var emptied: CheckedContinuation<Void, Never>?
    }

    let options: HTTPServerOptions
    let connections = HTTPConnections()
    /// The total size of the request bodies in memory.
    let bodyBytes = Atomic<Int>(0)
    let answers: AnswerMemory
    let handler: @Sendable (HTTPServerRequest) async -> HTTPServerResponse
    private let state = Mutex(State())

    init(
        options: HTTPServerOptions, handler: @escaping @Sendable (HTTPServerRequest) async -> HTTPServerResponse
    ) {
        self.options = options
        answers = AnswerMemory(limit: options.answerMemory)
        self.handler = handler
    }

    var isStopping: Bool { state.withLock(\.isStopping) }
    var count: Int { state.withLock(\.open.count) }

    func begin(_ head: HTTPRequestHead, from connection: MicroHTTPConnection) -> HTTPExchange {
        let exchange = HTTPExchange(head, from: connection, in: self)
        state.withLock { $0.open[ObjectIdentifier(exchange)] = exchange }
        return exchange
    }

    /// Handles a request that libmicrohttpd rejected, or abandoned; then the status is 0.
    func refusedUnseen(_ status: Int, _ connection: HTTPConnection) {
        let path = connection.takePath()
        guard status >= 400 else { return }
        options.refused(HTTPRefusedRequest(path: path, from: connection, status: status))
    }

    func remove(_ exchange: HTTPExchange) {
        let emptied = state.withLock { state -> CheckedContinuation<Void, Never>? in
            state.open[ObjectIdentifier(exchange)] = nil
            guard state.open.isEmpty else { return nil }
            defer { state.emptied = nil }
            return state.emptied
        }
        emptied?.resume()
    }

    /// Checks all clients that wait for an answer.
    func check() {
        let isShort = answers.takeRefusal()
        for exchange in current {
            exchange.check(checksPerHeartbeat: options.checksPerHeartbeat, isShort: isShort)
        }
        connections.check(options)
    }

    /// Rejects new requests, ends the streams, and waits for the other requests up to the time limit `stopGrace`.
    func windDown() async {
        state.withLock { $0.isStopping = true }
        for exchange in current {
            exchange.windDown()
        }
        let timer = Task {
            // The sleep is cancelled if all requests end earlier.
            try? await Task.sleep(for: options.stopGrace)
            state.withLock { state in
                defer { state.emptied = nil }
                return state.emptied
            }?.resume()
        }
        await withCheckedContinuation { continuation in
            let isEmpty = state.withLock { state in
                guard !state.open.isEmpty else { return true }
                state.emptied = continuation
                return false
            }
            if isEmpty {
                continuation.resume()
            }
        }
        timer.cancel()
        for exchange in current {
            exchange.abandon()
        }
    }

    private var current: [HTTPExchange] {
        state.withLock { Array($0.open.values) }
    }
}
