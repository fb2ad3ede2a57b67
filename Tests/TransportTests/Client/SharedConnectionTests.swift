import Glibc
import TestSupport
import Testing
import Transport

/// Tests small calls that share one connection, with a real etcd.
@Suite(.timeLimit(.minutes(5)))
struct SharedConnectionTests {
    private static func options(_ timeout: Duration = .seconds(120), token: String? = nil) -> CallOptions {
        CallOptions(
            timeout: timeout, metadata: token.map { [(name: "token", value: $0)] } ?? [], isIdempotent: true,
            lane: .shared)
    }

    private static func withChannel(
        tls: Bool = false, _ body: (RealEtcd, HTTPEngine, GRPCChannel) async throws -> Void
    ) async throws {
        let fixture = tls ? try TLSFixture() : nil
        try await withRealEtcd(tls: fixture?.server) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let endpoint = try Endpoint(url: etcd.endpoints[0], tls: fixture?.client)
            try await body(etcd, engine, GRPCChannel(engine: engine, endpoint: endpoint))
        }
    }

    @Test("Hundreds of simultaneous calls use one connection, and each gets its own answer", arguments: [false, true])
    func oneConnection(tls: Bool) async throws {
        try await Self.withChannel(tls: tls) { _, engine, channel in
            for index in UInt8(0)..<50 {
                _ = try await channel.call(
                    EtcdWire.put, EtcdWire.putRequest("key\(index)", [UInt8](repeating: index, count: 2000)))
            }
            let before = engine.statistics
            try await withThrowingTaskGroup(of: Void.self) { group in
                for index in 0..<500 {
                    group.addTask {
                        let key = "key\(index % 50)"
                        let answer = try await channel.call(
                            EtcdWire.range, EtcdWire.rangeRequest(key), options: Self.options())
                        let pair = try #require(EtcdWire.keyValues(answer).first)
                        #expect(pair.key == key)
                        #expect(
                            String(decoding: pair.value, as: UTF8.self)
                                == String(repeating: Character(Unicode.Scalar(UInt8(index % 50))), count: 2000))
                    }
                }
                try await group.waitForAll()
            }
            #expect(engine.statistics.connectionsOpened == before.connectionsOpened + 1)
            #expect(engine.statistics.attempts == before.attempts + 500)
        }
    }

    @Test("An error has the server's own reason")
    func reasons() async throws {
        try await Self.withChannel { _, _, channel in
            let future = EtcdWire.rangeRequest("k") + [4 << 3] + EtcdWire.varint(1_000_000)
            let error = await channel.attempt(EtcdWire.range, future, options: Self.options()).failure
            #expect(error?.code == .outOfRange)
            #expect(error?.message.contains("future revision") == true)
            let unknown = await channel.attempt("/etcdserverpb.KV/Nothing", [], options: Self.options()).failure
            #expect(unknown?.code == .unimplemented)
            let invalid = await channel.attempt(EtcdWire.range, [], options: Self.options(token: "a\nb")).failure
            #expect(invalid?.code == .invalidArgument)
            _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
        }
    }

    @Test("A frozen server fails calls at their deadlines, and later calls use another connection")
    func frozenServer() async throws {
        try await Self.withChannel { etcd, engine, channel in
            _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            etcd.pause(0)
            let patient = Task {
                await channel.attempt(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            }
            let error = await channel.attempt(
                EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options(.seconds(2))
            ).failure
            #expect(error?.code == .deadlineExceeded)
            #expect(error?.wasSent == .unknown)
            etcd.resume(0)
            // The call with more time gets its answer over the old connection.
            #expect(await patient.value.failure == nil)
            _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            try await eventually("the old connection is closed") { engine.statistics.openConnections == 1 }
            #expect(engine.statistics.connectionsOpened == 2)
        }
    }

    @Test("Handshakes outlive the deadlines of their calls, and silent ones keep no probe waiting for ever")
    func slowHandshakes() async throws {
        try await Self.withChannel(tls: true) { etcd, engine, first in
            let channels: [GRPCChannel] = try (0..<30).map { index in
                var tls = first.endpoint.tls
                // Other options make another connection.
                tls?.certificateAuthority? += String(repeating: "\n", count: index)
                return GRPCChannel(engine: engine, endpoint: try Endpoint(url: first.endpoint.url, tls: tls))
            }
            etcd.pause(0)
            let calls = channels.map { channel in
                Task {
                    await channel.attempt(
                        EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options(.seconds(3)))
                }
            }
            for call in calls { #expect(await call.value.failure?.wasSent == .no) }
            await engine.awaitTurn(needsHandshakes: true)
            etcd.resume(0)
            try await eventually("the handshakes end without a call") { engine.statistics.openConnections == 30 }
            for channel in channels {
                _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            }
            #expect(engine.statistics.connectionsOpened == 30)
        }
    }

    @Test("A connection with TLS outlives a deadline that passes while this process is held up")
    func heldUp() async throws {
        try await Self.withChannel(tls: true) { etcd, engine, channel in
            _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            etcd.pause(0)
            let stalling = Task(executorPreference: engine.executor) {
                while (try? await Task.sleep(for: .milliseconds(20))) != nil { usleep(400_000) }
            }
            let short = Self.options(.seconds(3))
            #expect(await channel.attempt(EtcdWire.range, EtcdWire.rangeRequest("k"), options: short).failure != nil)
            stalling.cancel()
            await stalling.value
            etcd.resume(0)
            _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            #expect(engine.statistics.connectionsOpened == 1)
        }
    }

    @Test("A cancelled call ends at once and does not disturb the others")
    func cancellation() async throws {
        try await Self.withChannel { etcd, engine, channel in
            _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            etcd.pause(0)
            let calls = (0..<10).map { _ in
                Task { await channel.attempt(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options()) }
            }
            for call in calls.prefix(5) {
                call.cancel()
                #expect(await call.value.failure?.code == .cancelled)
            }
            etcd.resume(0)
            for call in calls.dropFirst(5) { #expect(await call.value.failure == nil) }
            #expect(engine.statistics.connectionsOpened == 1)
        }
    }

    @Test("A connection that is no longer used closes with its last call, also if that is cancelled")
    func retired() async throws {
        try await Self.withChannel { etcd, engine, channel in
            _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            etcd.pause(0)
            let patient = Task {
                await channel.attempt(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            }
            let short = Self.options(.seconds(2))
            #expect(await channel.attempt(EtcdWire.range, EtcdWire.rangeRequest("k"), options: short).failure != nil)
            patient.cancel()
            #expect(await patient.value.failure?.code == .cancelled)
            // If the patient call began later than the other one ended, it has a connection of its own, which stays.
            try await eventually("the connection is closed") {
                engine.statistics.openConnections == engine.statistics.connectionsOpened - 1
            }
        }
    }

    @Test("A shutdown of the engine ends running calls")
    func shutdown() async throws {
        try await Self.withChannel { etcd, engine, channel in
            _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            etcd.pause(0)
            let calls = (0..<20).map { _ in
                Task { await channel.attempt(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options()) }
            }
            let first = await channel.attempt(
                EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options(.milliseconds(100)))
            #expect(first.failure?.code == .deadlineExceeded)
            engine.shutdown()
            for call in calls { #expect(await call.value.failure?.message.contains("shut down") == true) }
        }
    }

    @Test("An answer larger than the window arrives")
    func largeAnswer() async throws {
        try await withRealEtcd(extraArguments: ["--max-request-bytes", "2000000"]) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let channel = GRPCChannel(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            try await BulkTests.fill(channel, count: 30, byteCount: 1 << 20)
            let answer = try await channel.call(
                EtcdWire.range, EtcdWire.rangeRequest("\0", end: "\0"), options: Self.options())
            #expect(answer.byteCount > 30 << 20)
        }
    }

    @Test("A restarted server answers, and an absent one is unavailable", arguments: [false, true])
    func restart(tls: Bool) async throws {
        try await Self.withChannel(tls: tls) { etcd, engine, channel in
            _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            #expect(channel.lostConnections == 0)
            try await etcd.kill(0)
            // A call that is written before the engine has noticed the end may have been sent.
            try await eventually("the connection is closed") { engine.statistics.openConnections == 0 }
            let error = await channel.attempt(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
                .failure
            #expect(error?.code == .unavailable)
            #expect(error?.wasSent == .no)
            #expect(error?.message.contains("no process listens there") == true)
            #expect(engine.statistics.openConnections == 0)
            try await etcd.restart(0)
            _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            #expect(engine.statistics.openConnections == 1)
            #expect(channel.lostConnections == 1)
        }
    }

    @Test("A server that requires a certificate, or speaks another protocol, is named as such")
    func otherServers() async throws {
        let fixture = try TLSFixture()
        try await withRealEtcd(tls: fixture.server) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            var tls = fixture.client
            (tls.clientCertificate, tls.clientKey) = (nil, nil)
            let anonymous = GRPCChannel(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0], tls: tls))
            let refused = await anonymous.attempt(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            #expect(refused.failure?.isOfTrust == true)
            let plain = try Endpoint(url: "http://127.0.0.1:\(etcd.members[0].clientPort)")
            let wrong = await GRPCChannel(engine: engine, endpoint: plain)
                .attempt(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            #expect(wrong.failure?.message.contains("it may expect TLS or another protocol") == true)
        }
    }

    @Test("The connection closes with the last channel")
    func farewell() async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            for _ in 0..<20 {
                let channel = GRPCChannel(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"), options: Self.options())
            }
            try await eventually("all connections are closed") { engine.statistics.openConnections == 0 }
        }
    }
}
