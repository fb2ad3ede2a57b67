import Synchronization
import TestSupport
import Testing
import Transport

@Suite(.timeLimit(.minutes(5)))
struct HeartbeatTests {
    @Test("The controller calls its heartbeat URL, and logs a failure without it")
    func call() async throws {
        let paths = Mutex<[String]>([])
        var options = HTTPServerOptions()
        (options.address, options.port) = ("127.0.0.1", 0)
        let server = try HTTPServer(options: options) { request in
            paths.withLock { $0.append(request.rawPath) }
            return HTTPServerResponse(status: 404, headers: [], body: .bytes([]))
        }
        let serving = Task { await server.run() }
        defer { serving.cancel() }
        try await withTemporaryDirectory { directory in
            try writeTextFile("\(directory)/url", "http://127.0.0.1:\(server.port)/ping/hidden-part?state=up\n")
            try await ControllerFixture.run(extraArguments: ["--heartbeat-url-file", "\(directory)/url"]) {
                controller, _ in
                try await eventually("the answer is logged") {
                    controller.lastWords.contains("answers with status 404")
                }
                #expect(
                    paths.withLock { $0.first } == "/ping/hidden-part" && !controller.lastWords.contains("hidden-part"))
            }
        }
    }
}
