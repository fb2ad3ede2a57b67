import Synchronization
import Transport

/// The servers of a context, which all have the same records.
///
/// The one that answered last is used. Another one is tried only if the request had no effect, or can be repeated.
final class APIServers: Sendable {
    /// How long a server is waited for before the next one is asked too.
    private static let headStart: Duration = .seconds(1)

    /// What happens while the servers are asked whether they are ready.
    private enum Probe {
        case ready(Int)
        case notReady(Int)
        case failed
        case slow
    }

    private let clients: [HTTPClient]
    private let prefix: String
    private let patience: Duration
    /// The position of the server that is used now.
    private let index: Atomic<Int> = Atomic(0)
    /// Whether that server has answered its last request.
    private let isProven: Atomic<Bool> = Atomic(false)
    /// The URLs of the servers whose answers have shown that they are not too old.
    private let supported: Mutex<Set<String>> = Mutex([])

    /// Creates the list.
    ///
    /// - Parameters:
    ///   - clients: The servers, starting with the preferred one; there must be at least one.
    ///   - prefix: The path of the servers' URLs.
    ///   - patience: How long a server may take to show whether it is ready.
    init(_ clients: [HTTPClient], prefix: String = "", patience: Duration = .seconds(3)) {
        (self.clients, self.prefix, self.patience) = (clients, prefix, patience)
    }

    /// The server that is used now.
    var current: HTTPClient { clients[index.load(ordering: .relaxed)] }

    /// Sends a request to the current server, and then to the others until one can answer.
    ///
    /// A controller that cannot serve now responds with 503; reads, parts of snapshots and restores of keys then go
    /// to the next one.
    func send(_ request: HTTPClientRequest) async throws(HTTPClientError) -> HTTPClientResponse {
        let mayRepeat =
            request.method == "GET" || request.path.contains("/snapshot?")
            || ["/restore", "/manifests", "/manifests?reveal=true"].contains(where: request.path.hasSuffix)
        return try await perform { (client) throws(HTTPClientError) in
            try await send(request, to: client)
        } isFinal: { response in
            response.status != 503 || !mayRepeat
        }
    }

    /// Sends a change only to a server whose version is known, because an answer would show an old one too late.
    ///
    /// If no answer has shown the version yet, `/version` is read first. A bad answer to it replaces that to the change.
    private func send(
        _ request: HTTPClientRequest, to client: HTTPClient
    ) async throws(HTTPClientError) -> HTTPClientResponse {
        let url: String = client.endpoint.url
        func isSupported() -> Bool { supported.withLock { $0.contains(url) } }
        if request.method != "GET", !isSupported() {
            let question: HTTPClientRequest = HTTPClientRequest(path: prefix + "/version", timeout: request.timeout)
            let answer: HTTPClientResponse = try await send(question, to: client)
            guard isSupported() else { return answer }
        }
        let response: HTTPClientResponse = try await client.send(request)
        if response.status < 500, !response.head.isOfOutdatedController { supported.withLock { _ = $0.insert(url) } }
        return response
    }

    /// Opens a response that the server sends in parts.
    func stream(_ request: HTTPClientRequest) async throws(HTTPClientError) -> HTTPClientStream {
        try await perform { (client) throws(HTTPClientError) in
            try await client.stream(request)
        } isFinal: { stream in
            stream.status != 503
        }
    }

    private func perform<Response>(
        _ call: (HTTPClient) async throws(HTTPClientError) -> Response, isFinal: (Response) -> Bool
    ) async throws(HTTPClientError) -> Response {
        let first = index.load(ordering: .relaxed)
        var left = Array(clients.indices[first...]) + clients.indices[..<first]
        var refusal: Response?
        while true {
            // A server that hangs accepts connections, and a request would wait for its whole time limit.
            let isSettled = isProven.load(ordering: .relaxed) || clients.count == 1
            let answering = isSettled ? left[0] : await choose(among: left)
            if answering == nil, let refusal { return refusal }
            // If none answers in time, the servers may only be slow.
            let position = answering ?? left[0]
            left.removeAll { $0 == position }
            index.store(position, ordering: .relaxed)
            do {
                let response = try await call(clients[position])
                isProven.store(isFinal(response), ordering: .relaxed)
                if isFinal(response) || left.isEmpty { return response }
                refusal = response
            } catch {
                isProven.store(false, ordering: .relaxed)
                guard error.isRetryable, !left.isEmpty else { throw error }
            }
        }
    }

    /// The first server that is ready, or else the first one that answers; nil if none does.
    private func choose(among positions: [Int]) async -> Int? {
        await withTaskGroup(of: Probe.self) { group in
            defer { group.cancelAll() }
            var (waiting, open, answering) = (positions[...], 0, Set<Int>())
            repeat {
                if let position = waiting.popFirst() {
                    open += 1
                    group.addTask { await self.probe(position) }
                    group.addTask {
                        // An error means that the choice is made.
                        try? await Task.sleep(for: Self.headStart)
                        return .slow
                    }
                }
                switch await group.next() {
                case .ready(let position): return position
                case .notReady(let position): (open, answering) = (open - 1, answering.union([position]))
                case .failed: open -= 1
                case .slow, nil: break
                }
            } while open > 0 || !waiting.isEmpty
            return positions.first(where: answering.contains)
        }
    }

    /// Asks a server whether it is ready; the request has no credentials.
    private func probe(_ position: Int) async -> Probe {
        let request = HTTPClientRequest(path: prefix + "/readyz", timeout: patience)
        guard let response = try? await send(request, to: clients[position]) else { return .failed }
        return response.status >= 500 ? .notReady(position) : .ready(position)
    }
}
