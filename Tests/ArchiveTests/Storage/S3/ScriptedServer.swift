import Synchronization
import Transport

/// Runs `body` with a server that gives these answers, one after the other, and returns the requests it received.
func received(
    _ answers: [HTTPServerResponse], _ body: (String) async throws -> Void
) async throws -> [HTTPServerRequest] {
    let log = Log()
    let server = try HTTPServer(options: HTTPServerOptions()) { request in
        let number = log.add(request)
        return answers[min(number, answers.count - 1)]
    }
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { await server.run() }
        try await body("http://127.0.0.1:\(server.port)")
        group.cancelAll()
    }
    return log.requests
}

/// The requests of a server.
private final class Log: Sendable {
    private let all = Mutex<[HTTPServerRequest]>([])
    var requests: [HTTPServerRequest] { all.withLock(\.self) }

    func add(_ request: HTTPServerRequest) -> Int {
        all.withLock {
            $0.append(request)
            return $0.count - 1
        }
    }
}
