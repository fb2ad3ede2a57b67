import Crypto
import Glibc
import TestSupport
import Transport

/// Raises the limit of open descriptors: both ends of every connection are in the test process.
private let manyDescriptors: Void = {
    var limit = rlimit()
    getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    limit.rlim_cur = min(limit.rlim_max, 8_192)
    setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
}()

/// Runs a server while `body` runs.
func withServer<Result>(
    _ adjust: (inout HTTPServerOptions) -> Void = { _ in },
    handler: @escaping @Sendable (HTTPServerRequest) async -> HTTPServerResponse,
    _ body: (HTTPServer) async throws -> Result
) async throws -> Result {
    _ = manyDescriptors
    var options = HTTPServerOptions()
    options.clientCheckInterval = .milliseconds(20)
    options.stopGrace = .seconds(2)
    adjust(&options)
    let server = try HTTPServer(options: options, handler: handler)
    return try await withThrowingTaskGroup { group in
        group.addTask { await server.run() }
        // The end of the group cancels `run` and waits for it, also after an error in `body`.
        defer { group.cancelAll() }
        return try await body(server)
    }
}

/// Answers with the fields of the request, so that a test can check what the handler received.
@Sendable func echo(_ request: HTTPServerRequest) async -> HTTPServerResponse {
    let query = request.query.map { "\($0.name)=\($0.value)" }.joined(separator: "&")
    let path = request.path.joined(separator: "|")
    return .text("\(request.method) [\(path)] {\(query)} \(request.body.count) \(request.header("x-test") ?? "-")")
}

/// Runs curl with the usual quiet options.
func curl(_ arguments: [String], timeout: Duration = .seconds(100)) async throws -> ChildProcess.Output {
    try await ChildProcess.run(
        "/usr/bin/curl", ["-sS", "--noproxy", "*", "--max-time", "90"] + arguments, timeout: timeout)
}

/// The number of sockets of this machine that are bound to a local port and held by a process.
func heldSockets(port: UInt16) throws -> Int {
    guard let table = readTextFile("/proc/net/tcp") else { throw TestSupportError("cannot read /proc/net/tcp") }
    let wanted = String(port, radix: 16, uppercase: true)
    let suffix = ":" + String(repeating: "0", count: 4 - wanted.count) + wanted
    return table.split(separator: "\n").dropFirst().count { line in
        let fields = line.split(separator: " ")
        return fields.count > 9 && fields[1].hasSuffix(suffix) && fields[9] != "0"
    }
}

/// Runs `body` with an echoing server that has TLS, and an engine for its clients.
func withEchoServer(tls: TLSFixture, _ body: (HTTPServer, HTTPEngine) async throws -> Void) async throws {
    let engine = HTTPEngine()
    defer { engine.shutdown() }
    try await withServer({ $0.tls = tls.http }, handler: { await echo($0) }, { try await body($0, engine) })
}
