import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

@testable import Gateway

@Suite struct BoundsTests {
    private static let range = "/etcdserverpb.KV/Range"
    private static let large = String(repeating: "v", count: 1 << 20)
    /// A request for the key "big".
    private static let big: [UInt8] = Array("\n\u{3}big".utf8)

    @Test func badClientsDisturbNobody() async throws {
        var bounds = GatewayBounds()
        bounds.bufferedBytes = 6 << 20
        bounds.calls = 1000
        bounds.requestBytes = 1200 << 10
        try await withRealEtcd { etcd in
            try await TestGateway.with(etcd, bounds: bounds) { gateway in
                let channel = try gateway.channel()
                try await channel.put("big", Self.large)
                let load = Load(channel, writers: 1)
                try await load.run {
                    try await refusals(channel)
                    try await stalledReader(gateway, limit: bounds.bufferedBytes)
                    try await unfinishedRequests(gateway, limit: bounds.bufferedBytes)
                    try await manyCalls(gateway)
                    try await resetsAndPings(gateway)
                    try await brokenFrames(gateway)
                    try await load.advance()
                }
                #expect(load.problems == [])
                let report = try await gateway.wait("all is freed") { $0.calls == 0 && $0.bufferedBytes == 0 }
                #expect(report.waiting == 0)
            }
        }
    }

    private func refusals(_ channel: GRPCChannel) async throws {
        let tooLarge = try await failure { try await channel.put("a", Self.large + Self.large) }
        #expect(tooLarge?.code == .resourceExhausted)
        #expect(tooLarge?.message == "grpc: received message larger than max (2097160 vs. 1228800)")
        let gzip = try await failure { try await channel.once(Self.range, metadata: [("grpc-encoding", "gzip")]) }
        #expect(gzip?.code == .unimplemented)
        let padding = [("padding", String(repeating: "p", count: 20 << 10))]
        #expect(try await failure { try await channel.once(Self.range, metadata: padding) } != nil)
        // These are the member's own answers.
        let unknown = try await failure { try await channel.once("/etcdserverpb.KV/Later") }
        #expect(unknown?.code == .unimplemented && unknown?.message.contains("unknown method Later") == true)
        #expect(try await failure { try await channel.once(Self.range) }?.message == "etcdserver: key is not provided")
    }

    private func stalledReader(_ gateway: TestGateway, limit: Int) async throws {
        let stalled = try RawConnection(port: gateway.port)
        func ask(_ streams: Range<Int>) async throws {
            for index in streams {
                let stream: Int = 2 * index + 1
                try await stalled.send([.headers(stream, Self.range), .message(stream, Self.big)])
            }
        }
        try await stalled.send(RawConnection.preface)
        try await ask(0..<4)
        try await gateway.wait("the windows are full") { $0.bufferedBytes > 720_000 }
        #expect(try await gateway.channel().get("big") == Self.large)
        #expect(await gateway.obey(.report).bufferedBytes < 1_600_000)
        try await ask(4..<50)
        try await stalled.read(until: "stalled calls are reset") { $0.frames.contains { $0.type == 3 } }
        #expect(try await gateway.channel().get("big") == Self.large)
        // A report can come between the reading of a turn and its end, which enforces the limit.
        try await gateway.wait("the memory is within its limit") { $0.bufferedBytes <= limit + 131_072 }
    }

    private func unfinishedRequests(_ gateway: TestGateway, limit: Int) async throws {
        let start: [UInt8] = [0, 0, 0x10, 0, 0] + [UInt8](repeating: 0, count: 16_000)
        var connections: [RawConnection] = []
        for _ in 0..<150 {
            let connection = try RawConnection(port: gateway.port)
            connections.append(connection)
            try await connection.send(RawConnection.preface)
            for stream in [1, 3, 5, 7] {
                try await connection.send([
                    .headers(stream, Self.range), .init(type: 0, stream: stream, payload: start),
                ])
            }
        }
        try await eventually("old requests are ended", timeout: .seconds(60)) {
            for connection in connections { connection.read() }
            return connections.contains { $0.hasEnded(1) }
        }
        try await gateway.wait("the memory is within its limit") { $0.bufferedBytes <= limit + 131_072 }
    }

    private func manyCalls(_ gateway: TestGateway) async throws {
        let connection = try RawConnection(port: gateway.port)
        try await connection.send(RawConnection.preface)
        try await connection.send(stride(from: 1, through: 2201, by: 2).map { .headers($0, Self.range) })
        try await connection.read(until: "the last call is refused") { $0.hasEnded(2201) }
        #expect(try await gateway.channel().get("missing") == nil)
    }

    /// Trap 16: many calls that time out together, and many pings, do not end a connection.
    private func resetsAndPings(_ gateway: TestGateway) async throws {
        try await gateway.wait("the former calls have ended") { $0.calls < 10 }
        let connection = try RawConnection(port: gateway.port)
        try await connection.send(RawConnection.preface)
        var frames: [RawConnection.Frame] = []
        for stream in stride(from: 1, to: 3000, by: 2) { frames += [.headers(stream, Self.range), .reset(stream)] }
        try await connection.send(frames)
        try await connection.send(Array(repeating: .init(type: 6, payload: [1, 2, 3, 4, 5, 6, 7, 8]), count: 20))
        try await connection.send([.headers(3001, Self.range), .message(3001, [0x0a, 1, 0x61])])
        try await connection.read(until: "the call is answered") { $0.hasEnded(3001) || $0.isClosed }
        #expect(!connection.data(3001).isEmpty && connection.frames.count { $0.type == 6 } == 20)
    }

    /// Sends valid conversations with some bytes changed, added or cut.
    private func brokenFrames(_ gateway: TestGateway) async throws {
        var random = TestSeed.generator()
        let create: [UInt8] = [0x0a, 3, 0x0a, 1, 0x77]
        let frames: [RawConnection.Frame] = [
            .headers(1, Self.range, [("grpc-timeout", "5S"), ("token", "a.1")]), .message(1, [0x0a, 1, 0x61]),
            .headers(3, "/etcdserverpb.Watch/Watch"), .message(3, create, ends: false), .message(3, [0x1a, 0]),
            .headers(5, "/etcdserverpb.Lease/LeaseKeepAlive"), .message(5, [0x08, 1], ends: false), .reset(5),
            .headers(7, "/other.Service/Method"), .message(7, [], ends: false), .message(7, create),
        ]
        let (range, watch) = (#"{"key":"YQ=="}"#, #"{"create_request":{"key":"dw=="}}"#)
        let json: [RawConnection.Frame] = [
            .headers(1, [(":method", "POST"), (":path", "/v3/kv/range")]),
            .init(type: 0, flags: 1, stream: 1, payload: Array(range.utf8)),
            .headers(3, [(":method", "POST"), (":path", "/v3/watch")]),
            .init(type: 0, stream: 3, payload: Array(watch.utf8)),
        ]
        let http1 =
            "POST /v3/kv/range HTTP/1.1\r\nContent-Length: \(range.count)\r\n\r\n\(range)GET /health HTTP/1.1\r\n\r\n"
            + "POST /v3/watch HTTP/1.1\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n"
            + "\(String(watch.count, radix: 16))\r\n\(watch)\r\n0\r\n\r\n"
        let grpc = RawConnection.preface + frames.flatMap(\.bytes)
        let conversations = [grpc, grpc, RawConnection.preface + json.flatMap(\.bytes), Array(http1.utf8)]
        for round in 0..<Soak.rounds(240, long: 100_000) {
            var bytes = conversations[round % conversations.count]
            for _ in 0..<Int.random(in: 1...4, using: &random) {
                let index = Int.random(in: bytes.indices, using: &random)
                switch Int.random(in: 0..<8, using: &random) {
                case 0: bytes.removeLast(bytes.count - index - 1)
                case 1: bytes.insert(UInt8.random(in: 0...255, using: &random), at: index)
                case 2, 3: bytes[index] = UInt8.random(in: 0...255, using: &random)
                default: bytes[index] ^= 1 << UInt8.random(in: 0..<8, using: &random)
                }
            }
            let connection = try RawConnection(port: gateway.port)
            try await connection.send(bytes)
            // Two turns of the loop pass, so that most calls reach the member before their client leaves.
            for _ in 0..<2 { await gateway.obey(.report) }
        }
    }

    @Test func callsWithLargeHeadersEndOnlyThemselves() async throws {
        var bounds = GatewayBounds()
        bounds.bufferedBytes = 512 << 10
        try await withRealEtcd { etcd in
            try await TestGateway.with(etcd, bounds: bounds) { gateway in
                let (watcher, other) = (try RawConnection(port: gateway.port), try RawConnection(port: gateway.port))
                try await watcher.send(RawConnection.preface)
                try await watcher.send([
                    .headers(1, "/etcdserverpb.Watch/Watch"), .message(1, [0x0a, 3, 0x0a, 1, 0x77], ends: false),
                ])
                try await watcher.read(until: "the watch is created") { !$0.data(1).isEmpty }
                let padding = Array(repeating: ("padding", String(repeating: "p", count: 120)), count: 80)
                var call = RawConnection.Frame.headers(1, Self.range, padding)
                try await other.send(RawConnection.preface)
                for stream in stride(from: 1, to: 120, by: 2) {
                    call.stream = stream
                    try await other.send(call.bytes)
                }
                try await other.read(until: "the oldest call is ended") { $0.hasEnded(1) }
                try await gateway.channel().put("w", "still here")
                try await watcher.read(until: "the watch has an answer") {
                    $0.hasEnded(1) || $0.data(1).contains("still here".utf8)
                }
                #expect(!watcher.hasEnded(1))
            }
        }
    }

    @Test func anUnfinishedGreetingEndsItsConnection() async throws {
        var bounds = GatewayBounds()
        bounds.greeting = .seconds(1)
        let gateway = try TestGateway(GatewayCluster(), bounds: bounds)
        func connect(_ bytes: [UInt8]) async throws -> RawConnection {
            let connection = try RawConnection(port: gateway.port)
            try await connection.send(bytes)
            return connection
        }
        // A loaded machine can delay a greeting beyond the limit; then the client tries again.
        let idle = try await eventually("a greeting is acknowledged", timeout: .seconds(60)) { () -> RawConnection? in
            let connection = try await connect(RawConnection.preface)
            try await connection.read(until: "the gateway answers") {
                $0.isClosed || $0.frames.contains { $0.type == 4 && $0.flags == 1 }
            }
            return connection.isClosed ? nil : connection
        }
        var silent: [RawConnection] = []
        for text in ["", "PR", "PRI ", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "GET / HTTP/1.1\r\n"] {
            silent.append(try await connect(Array(text.utf8)))
        }
        for connection in silent { try await connection.read(until: "the connection is closed") { $0.isClosed } }
        idle.read()
        #expect(!idle.isClosed)
        await gateway.server.halt()
    }

    @Test func requestsForMetricsThatArriveTogetherShareOnePage() async throws {
        let gateway = try TestGateway(GatewayCluster())
        let connection = try RawConnection(port: gateway.port)
        let page = [(":method", "GET"), (":path", "/metrics")]
        try await connection.send(RawConnection.preface)
        // The gateway refuses and counts the call between them at once.
        try await connection.send([
            .headers(1, page), .headers(3, "/etcdserverpb.Maintenance/Defragment"), .headers(5, page),
        ])
        try await connection.read(until: "both pages arrive") { $0.hasEnded(1) && $0.hasEnded(5) }
        try await connection.send([.headers(7, page)])
        try await connection.read(until: "a later page arrives") { $0.hasEnded(7) }
        #expect([1, 5, 7].map { connection.data($0).contains("Maintenance".utf8) } == [false, false, true])
        await gateway.server.halt()
    }

    @Test func manyConnectionsWatch() async throws {
        var files = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &files)
        files.rlim_cur = files.rlim_max
        setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &files)
        // Both ends of each connection are in this process.
        let count = min(Soak.rounds(200, long: 10_000), (Int(clamping: files.rlim_max) - 200) / 2)
        try await withRealEtcd { etcd in
            try await TestGateway.with(etcd) { gateway in
                var connections: [RawConnection] = []
                for _ in 0..<count {
                    let connection = try RawConnection(port: gateway.port)
                    connections.append(connection)
                    try await connection.send(RawConnection.preface)
                    try await connection.send([
                        .headers(1, "/etcdserverpb.Watch/Watch"), .message(1, [0x0a, 3, 0x0a, 1, 0x77], ends: false),
                    ])
                }
                for connection in connections {
                    try await connection.read(until: "the watch is created") { !$0.data(1).isEmpty }
                }
                #expect(await gateway.obey(.report).connections == count)
                try await gateway.channel().put("w", "for everybody")
                for connection in connections {
                    try await connection.read(until: "the event arrives") {
                        $0.data(1).contains("for everybody".utf8)
                    }
                }
            }
        }
    }
}
