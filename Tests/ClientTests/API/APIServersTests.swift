@testable import Client
import Synchronization
import TestSupport
import Testing
import Transport

@Suite(.timeLimit(.minutes(3)))
struct APIServersTests {
    /// What a server does with requests.
    enum Conduct {
        case serves
        case notReady
        case hangs
        case down
    }

    @Test(
        "Requests go to a server that is ready, or else to one that answers, and never to one that hangs",
        arguments: [
            ([.hangs, .serves], 1), ([.down, .hangs, .serves], 2), ([.notReady, .serves], 1),
            ([.down, .notReady, .down], 1),
        ] as [([Conduct], Int)])
    func choice(_ conducts: [Conduct], _ expected: Int) async throws {
        let requests = Mutex<[String]>([])
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        var (clients, tasks): ([HTTPClient], [Task<Void, Never>]) = ([], [])
        defer { for task in tasks { task.cancel() } }
        for (index, conduct) in conducts.enumerated() {
            var options = HTTPServerOptions()
            options.port = 0
            let server = try HTTPServer(options: options) { request in
                requests.withLock { $0.append("\(index) \(request.rawPath)") }
                if conduct == .hangs { try? await Task.sleep(for: .seconds(300)) }
                let status = conduct == .notReady && request.rawPath == "/readyz" ? 503 : 200
                return HTTPServerResponse(status: status, headers: [], body: .bytes([]))
            }
            clients.append(HTTPClient(engine: engine, endpoint: try Endpoint(url: "http://127.0.0.1:\(server.port)")))
            let task = Task { await server.run() }
            tasks.append(task)
            if conduct == .down {
                task.cancel()
                await task.value
            }
        }
        let servers = APIServers(clients, patience: .seconds(200))
        for _ in 1...2 {
            #expect(
                try await servers.send(HTTPClientRequest(method: "POST", path: "/work", timeout: .seconds(100))).status
                    == 200)
        }
        let seen = requests.withLock(\.self)
        #expect(seen.filter { $0.hasSuffix("/work") } == ["\(expected) /work", "\(expected) /work"])
        #expect(seen.count { $0 == "\(expected) /readyz" } == 1, "a server that has answered is not asked again")
    }
}
