import Synchronization
import TestSupport
import Testing
import Transport

/// Tests clients that take too long, send too much or open too many connections.
@Suite(.timeLimit(.minutes(5)))
struct HTTPServerLimitTests {
    @Test(
        "A connection is closed if the head of a request takes too long, also with steady progress",
        arguments: ["GET / HTTP/1.1\r\nHost: x\r\nX-Slow: ", "G", ""])
    func slowHead(start: String) async throws {
        try await withServer { options in
            options.headTimeout = .milliseconds(600)
        } handler: {
            await echo($0)
        } _: { server in
            let client = try RawClient(port: server.port)
            client.send(start)
            try await eventually("the server has closed the connection", poll: .milliseconds(50)) {
                client.send("a")
                return client.isClosed
            }
        }
    }

    @Test(
        "Clients that do not read large answers get only a limited memory, and lose it when others need it",
        arguments: [true, false])
    func unreadAnswers(isPatient: Bool) async throws {
        let answer = [UInt8](repeating: UInt8(ascii: "x"), count: 16 << 20)
        // The server disconnects clients only until an answer fits, so a second one could stay.
        let stalled = isPatient ? 2 : 1
        try await withServer { options in
            options.answerMemory = (16 * stalled + 8) << 20
            options.answerPause = isPatient ? .seconds(3600) : .milliseconds(500)
        } handler: { request in
            request.path == ["small"] ? await echo(request) : HTTPServerResponse(status: 200, body: .bytes(answer))
        } _: { server in
            let url = "http://127.0.0.1:\(server.port)"
            let whole = try await curl(["-o", "/dev/null", "-w", "%{http_code} %{size_download}", url])
            #expect(whole.output == "200 \(answer.count)")
            try await eventually("its request has ended") { server.openRequests == 0 }
            var clients: [RawClient] = []
            for _ in 0..<stalled {
                let client = try RawClient(port: server.port)
                client.shrinkReceiveBuffer()
                client.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n")
                #expect(try await client.read { !$0.isEmpty }.hasPrefix("HTTP/1.1 200"))
                clients.append(client)
            }
            if isPatient {
                #expect(clients.allSatisfy { !$0.isClosed })
                let refused = try await curl(["-i", url])
                #expect(refused.output.contains("503") && refused.output.contains("Retry-After: 1\r\n"))
                // Small answers and answers to writes need no free memory.
                #expect(try await curl([url + "/small"]).output.contains("[small]"))
                let written = try await curl(["-o", "/dev/null", "-w", "%{http_code} %{size_download}", "-d", "a", url])
                #expect(written.output == "200 \(answer.count)")
            } else {
                try await eventually("an answer fits, because clients that read nothing were disconnected") {
                    try await curl(["-o", "/dev/null", "-w", "%{http_code}", url]).output == "200"
                }
                try await eventually("their requests have ended") { server.openRequests == 0 }
            }
            for client in clients { client.close() }
            try await eventually("all requests have ended") { server.openRequests == 0 }
        }
    }

    @Test("A connection is closed if a body takes too long, and a body in time is accepted")
    func slowBody() async throws {
        try await withServer { options in
            options.bodyTimeout = .milliseconds(600)
        } handler: {
            await echo($0)
        } _: { server in
            let slow = try RawClient(port: server.port)
            slow.send("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n")
            try await eventually("the server has closed the connection", poll: .milliseconds(50)) {
                slow.send("a")
                return slow.isClosed
            }
            let quick = try RawClient(port: server.port)
            quick.send("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc")
            #expect(try await quick.read { $0.contains("\n\n") || $0.hasSuffix("-\n") }.contains("POST [] {} 3"))
        }
    }

    @Test("A connection is closed if its second request takes too long, but not while it waits for an answer")
    func laterRequests() async throws {
        try await withServer { options in
            options.headTimeout = .seconds(1)
            options.bodyTimeout = .seconds(1)
            options.idleTimeout = .seconds(1)
        } handler: { request in
            // Longer than all three limits, but here the client waits for the server.
            if request.path == ["slow"] { try? await Task.sleep(for: .seconds(2)) }
            return await echo(request)
        } _: { server in
            let client = try RawClient(port: server.port)
            client.send("GET /slow HTTP/1.1\r\nHost: x\r\n\r\n")
            #expect(try await client.read { $0.contains("[slow]") }.contains("200 OK"))
            client.send("GET / HTTP/1.1\r\nX-Slow: ")
            try await eventually("the server has closed the connection", poll: .milliseconds(50)) {
                client.send("X")
                return client.isClosed
            }
        }
    }

    @Test("The connections per address are limited, and closed connections make room for new ones")
    func connections() async throws {
        try await withServer { options in
            options.connectionsPerAddress = 3
            options.sparesLoopback = false
        } handler: {
            await echo($0)
        } _: { server in
            var clients = try (0..<3).map { _ in try RawClient(port: server.port) }
            for client in clients {
                client.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n")
                #expect(try await client.read { $0.contains("GET []") }.contains("200 OK"))
            }
            let fourth = try RawClient(port: server.port)
            fourth.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n")
            try await eventually("the fourth connection is closed without an answer") { fourth.isClosed }
            clients.removeLast().close()
            try await eventually("a new connection is accepted") {
                let next = try RawClient(port: server.port)
                next.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n")
                return try await next.read { $0.contains("GET []") }.contains("200 OK")
            }
        }
    }

    @Test("Connections from this machine are counted only if the options say so")
    func loopback() async throws {
        try await withServer { options in
            options.connectionsPerAddress = 1
        } handler: {
            await echo($0)
        } _: { server in
            let clients = try (0..<5).map { _ in try RawClient(port: server.port) }
            for client in clients {
                client.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n")
                #expect(try await client.read { $0.contains("GET []") }.contains("200 OK"))
            }
        }
    }

    @Test("The bodies of all requests share a memory limit, and finished requests free their part")
    func bodyMemory() async throws {
        try await withServer { options in
            options.bodyMemory = 100_000
            options.refusal = { status, reason in .text("refused: \(reason)", status: status) }
        } handler: {
            await echo($0)
        } _: { server in
            let holder = try RawClient(port: server.port)
            holder.send(
                "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 90001\r\n\r\n" + String(repeating: "a", count: 90_000))
            let body = String(repeating: "b", count: 50_000)
            try await eventually("the second body is refused") {
                let answer = try await curl(["-d", body, "-H", "Expect:", "http://127.0.0.1:\(server.port)/"])
                return answer.output.contains("refused: the server has no memory for another request body")
            }
            holder.close()
            try await eventually("the second body is accepted") {
                try await curl(["-d", body, "-H", "Expect:", "http://127.0.0.1:\(server.port)/"]).output.contains(
                    "POST [] {} 50000")
            }
        }
    }

    @Test("A request that does not reach the handler is answered with the server's own text")
    func words() async throws {
        try await withServer { options in
            options.bodyLimit = 1_000
            options.refusal = { status, reason in .text("{\(status): \(reason)}", status: status) }
        } handler: {
            await echo($0)
        } _: { server in
            let url = "http://127.0.0.1:\(server.port)/"
            let large = try await curl(["-d", String(repeating: "a", count: 2_000), "-w", "%{http_code}", url])
            #expect(large.output == "{413: the request body is larger than 1000 bytes}\n413")
            #expect(try await curl(["-w", "%{http_code}", "\(url)%ff"]).output.hasSuffix("400"))
        }
    }

    @Test("A request contains the address of its client")
    func address() async throws {
        for (listen, expected) in [("127.0.0.1", "127.0.0.1 7f000001"), ("::1", "::1 0000000000000000")] {
            try await withServer { options in
                options.address = listen
            } handler: { request in
                .text("\(request.client.address) \(request.client.network)")
            } _: { server in
                let host = listen.contains(":") ? "[\(listen)]" : listen
                let answer = try await curl(["http://\(host):\(server.port)/"])
                #expect(answer.output == expected + "\n")
            }
        }
    }
}
