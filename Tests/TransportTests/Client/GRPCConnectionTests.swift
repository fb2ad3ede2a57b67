import HTTP2
import TestSupport
import Testing

@testable import Transport

/// Tests how calls react to resets, GOAWAY, other protocols and names, and the order of a pipeline.
@Suite(.timeLimit(.minutes(5)))
struct GRPCConnectionTests {
    private static let patient = CallOptions(timeout: .seconds(120))
    private static let missing = ScriptedServer.Reaction.headers([
        (":status", "200"), ("content-type", "application/grpc"), ("grpc-status", "5"), ("grpc-message", "no%20key"),
    ])

    private func withChannel(
        _ script: [ScriptedServer.Reaction], _ body: (ScriptedServer, GRPCChannel) async throws -> Void
    ) async throws {
        try await ScriptedServer.with(script) { server, endpoint in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            try await body(server, GRPCChannel(engine: engine, endpoint: endpoint))
        }
    }

    @Test("A write that the server refuses without processing it is sent again, but not without end")
    func refused() async throws {
        let refusal = ScriptedServer.Reaction.reset(.refusedStream)
        try await withChannel([refusal, .echo, refusal, refusal, refusal, refusal]) { server, channel in
            let answer = try await channel.call("/a/b", [1, 2], options: Self.patient)
            #expect(EtcdWire.bytes(answer) == [1, 2])
            let error = await channel.attempt("/a/b", [], options: Self.patient).failure
            #expect(error?.code == .unavailable && error?.wasSent == .no)
            #expect(server.record.requests == 6)
        }
    }

    @Test("After any other reset a read is repeated once, and a write never", arguments: [Lane.unary, .shared])
    func reset(lane: Lane) async throws {
        let reset = ScriptedServer.Reaction.reset(.internalError)
        try await withChannel([reset, reset, .echo, reset, reset]) { server, channel in
            var options = CallOptions(timeout: .seconds(120), lane: lane)
            let error = await channel.attempt("/a/b", [], options: options).failure
            #expect(error?.wasSent == .unknown && error?.isRetryable == false)
            options.isIdempotent = true
            _ = try await channel.call("/a/b", [], options: options)
            #expect(await channel.attempt("/a/b", [], options: options).failure?.code == .unavailable)
            #expect(server.record.requests == 5)
        }
    }

    @Test("A call outlives GOAWAY, and the next one uses a new connection", arguments: [Lane.unary, .shared])
    func goAway(lane: Lane) async throws {
        try await withChannel([.echoAndLeave]) { server, channel in
            let options = CallOptions(timeout: .seconds(120), isIdempotent: true, lane: lane)
            for _ in 0..<3 { _ = try await channel.call("/a/b", [1], options: options) }
            #expect(server.record.requests == 3 && server.record.connections == 2)
            #expect(channel.lostConnections == (lane == .shared ? 1 : 0))
        }
    }

    @Test("A stream that could still send ends with GOAWAY, so that a stopping server does not wait for it")
    func openStream() async throws {
        try await withChannel([.leaveEarly]) { _, channel in
            let stream = channel.open("/a/b", options: CallOptions(timeout: .seconds(120), idleTimeout: .seconds(60)))
            stream.send([1])
            let error = await #expect(throws: GRPCError.self) { _ = try await stream.next() }
            #expect(error?.code == .unavailable && error?.message == TransferFailure.goneAway.sentence)
        }
    }

    @Test("A server without gRPC is named as such, with HTTP/2 and without it")
    func otherServers() async throws {
        try await withChannel([.headers([(":status", "404"), ("content-type", "text/html")])]) { _, channel in
            let error = await channel.attempt("/a/b", [], options: Self.patient).failure
            #expect(error?.message == "the server does not support gRPC: it answered HTTP/2 404, text/html")
        }
        let fixture = try TLSFixture()
        try await withEchoServer(tls: fixture) { server, engine in
            let endpoint = try Endpoint(url: "https://127.0.0.1:\(server.port)", tls: fixture.client)
            let error = await GRPCChannel(engine: engine, endpoint: endpoint).attempt("/a/b", []).failure
            #expect(error?.message.contains("does not support gRPC") == true, "\(error?.message ?? "")")
            #expect(error?.wasSent == .no && error?.isOfTrust == false)
        }
    }

    @Test("A name without an address fails calls and pipelines before anything is sent")
    func unknownName() async throws {
        // The label is too long for DNS, so no name server is asked.
        let endpoint = Endpoint(scheme: .http, host: String(repeating: "x", count: 70) + ".invalid", port: 1)
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        let channel = GRPCChannel(engine: engine, endpoint: endpoint)
        async let first = channel.attempt("/a/b", [], options: Self.patient)
        async let second = channel.attempt("/a/b", [], options: Self.patient)
        let third = try await onOwnThread {
            #expect(throws: GRPCError.self) {
                _ = try GRPCPipeline(endpoint, method: "/a/b", timeout: .seconds(120), bell: try GRPCPipeline.Bell())
            }
        }
        for error in [await first.failure, await second.failure, third] {
            #expect(error?.wasSent == .no && error?.message.hasPrefix("the host name cannot be resolved") == true)
        }
    }

    @Test("Of the addresses of a host, the one that accepts is used")
    func addresses() async throws {
        try await ScriptedServer.with([]) { server, endpoint in
            let isOpen = try await onOwnThread {
                let bell = try GRPCPipeline.Bell()
                let addresses = ["::1", "127.0.0.1"].flatMap { NameLookup.immediately($0) ?? [] }
                let calls = OrderedCalls(GRPCVerdict(endpoint: "", isIdempotent: false))
                let link = HTTP2Link(to: endpoint, delegate: calls, buffers: .init(), poller: bell.poller, tag: 1)
                defer { withExtendedLifetime((bell, calls)) { link.close() } }
                try link.dial(addresses, context: nil)
                for _ in 0..<2 where !link.isOpen {
                    for event in bell.poller.wait(milliseconds: 120_000) { try link.handle(event) }
                }
                return link.isOpen
            }
            #expect(isOpen)
            try await eventually("the server has the connection") { server.record.connections == 1 }
        }
    }

    @Test("A pipeline writes each call whole before the next, within the server's limits, and has the reasons")
    func pipeline() async throws {
        var settings = HTTP2Settings()
        (settings.maximumStreams, settings.streamWindow, settings.connectionWindow) = (3, 65_535, 65_535)
        let messages = (0..<60).map { [UInt8](repeating: UInt8($0), count: $0 % 10 == 5 ? 200_000 : $0) }
        try await ScriptedServer.with([.echo, Self.missing, .reset(.cancel)], settings: settings) { server, endpoint in
            let answers = try await onOwnThread {
                let bell = try GRPCPipeline.Bell()
                let pipeline = try GRPCPipeline(endpoint, method: "/a/b", timeout: .seconds(120), bell: bell)
                try pipeline.send(Array(messages[..<40]))
                try pipeline.send(Array(messages[40...]))
                var answers: [GRPCPipeline.Answer] = []
                while pipeline.unanswered > 0 { answers += try pipeline.answers(within: .seconds(1)) }
                return answers.sorted { $0.number < $1.number }
            }
            try #require(answers.map(\.number) == Array(0..<60))
            #expect(answers[1].result.failure?.code == .notFound && answers[1].result.failure?.message == "no key")
            #expect(answers[2].result.failure?.wasSent == .unknown)
            #expect(answers[3...].map { $0.message.map(EtcdWire.bytes) } == Array(messages[3...]))
            #expect(server.record.arrivals == server.record.arrivals.sorted())
        }
    }

    @Test("A pipeline ends with GOAWAY, and does not send again")
    func pipelineGoAway() async throws {
        try await ScriptedServer.with([.echoAndLeave]) { server, endpoint in
            let error = try await onOwnThread {
                let bell = try GRPCPipeline.Bell()
                let pipeline = try GRPCPipeline(endpoint, method: "/a/b", timeout: .seconds(120), bell: bell)
                return #expect(throws: GRPCError.self) {
                    try pipeline.send([[1]])
                    for _ in 0..<120 { _ = try pipeline.answers(within: .seconds(1)) }
                }
            }
            #expect(error?.code == .unavailable && error?.wasSent == .unknown)
            #expect(server.record.requests == 1)
        }
    }
}
