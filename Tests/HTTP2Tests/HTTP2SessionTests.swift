import HTTP2
import TestSupport
import Testing

/// Tests a client and a server with each other, in memory.
struct HTTP2SessionTests {
    private static let request = HTTP2Headers([
        (":method", "POST"), (":scheme", "http"), (":authority", "etcd"), (":path", "/a/b"),
    ])
    private static let fine = HTTP2Headers([(":status", "200")])

    private let client = RecordingPeer(.client)
    private let server = RecordingPeer(.server)

    private func begin(_ extra: [(name: String, value: String)] = []) throws -> Int32 {
        var headers = Self.request
        headers.append(contentsOf: HTTP2Headers(extra))
        return try #require(client.session.request(headers, tag: 1))
    }

    @Test("Headers, bodies and trailers arrive unchanged, in pieces of any size", arguments: [1, 7, 1 << 20])
    func call(piece: Int) throws {
        let bytes = (0..<20_000).map { UInt8($0 % 251) }
        let id = try begin([("Token", "abc"), ("empty", "")])
        try client.talk(to: server, piece: piece)
        #expect(server.headers[id]?["token"] == "abc" && server.headers[id]?["empty"] == "")
        #expect(server.ended.isEmpty)
        client.bodies[id] = (bytes[...], nil)
        client.session.resume(id)
        try client.talk(to: server, piece: piece)
        #expect(server.received[id] == bytes && server.ended == [id])
        server.bodies[id] = (bytes[5...], HTTP2Headers([("grpc-status", "0")]))
        server.session.respond(id, Self.fine)
        try client.talk(to: server, piece: piece)
        #expect(client.received[id] == Array(bytes[5...]))
        #expect(client.headers[id] == HTTP2Headers([(":status", "200"), ("grpc-status", "0")]))
        #expect(client.closed == [id: .noError] && server.closed == [id: .noError])
    }

    @Test("A stream that is not read stops at its window, and stops no other")
    func flowControl() throws {
        let window = HTTP2Settings().streamWindow
        // Together they need more than the window of the connection.
        let ids = try (0..<70).map { _ in try begin() }
        let bytes = [UInt8](repeating: 1, count: 2 * window)
        for id in ids { client.bodies[id] = (bytes[...], nil) }
        try client.talk(to: server)
        #expect(ids.allSatisfy { server.received[$0]?.count == window })
        server.session.consume(ids[3], window)
        try client.talk(to: server)
        #expect(server.ended == [ids[3]] && server.received[ids[3]]?.count == bytes.count)
    }

    @Test("Thousands of calls that time out together leave the connection open", arguments: [nil, 1000])
    func resets(burst: Int?) throws {
        var settings = HTTP2Settings()
        if let burst { (settings.resetBurst, settings.resetsPerSecond) = (burst, 1) }
        let server = RecordingPeer(.server, settings)
        try client.talk(to: server)
        for _ in 0..<4 where client.session.acceptsRequests {
            let ids = try (0..<900).map { _ in try begin() }
            try client.talk(to: server)
            for id in ids { client.session.abandon(id) }
            try client.talk(to: server)
        }
        #expect(client.session.acceptsRequests == (burst == nil))
        #expect(client.closed.isEmpty, "Nothing is heard of an abandoned stream.")
    }

    @Test("An early answer and too many headers end their stream, and only that")
    func endsOfStreams() throws {
        let early = try begin()
        let large = try begin((0..<9).map { ("x\($0)", String(repeating: "a", count: 8000)) })
        try client.talk(to: server)
        server.session.respond(early, Self.fine, hasBody: false)
        client.session.ping()
        try client.talk(to: server)
        #expect(client.ended == [early])
        #expect(client.closed == [early: .noError, large: .internalError] && server.closed == client.closed)
        #expect(client.events == [.settings, .pingAnswered])
    }

    @Test("Only the ping that measures the bandwidth is answered late, and only once")
    func bandwidthPing() throws {
        var settings = HTTP2Settings()
        settings.bandwidthPingDelay = 2
        let client = RecordingPeer(.client, settings)
        try client.talk(to: server)
        let frame: [UInt8] = [0, 0, 8, 6, 0, 0, 0, 0, 0, 2, 4, 16, 16, 9, 14, 7, 7]
        try frame.withUnsafeBytes { try client.session.receive($0) }
        server.session.ping()
        for answers in [1, 1, 2, 2, 2] {
            try client.talk(to: server)
            #expect(server.events.filter { $0 == .pingAnswered }.count == answers)
            #expect(client.session.request(Self.request, tag: 1) != nil)
        }
    }

    @Test("After GOAWAY an open call is finished, and one that crossed it is refused")
    func goAway() throws {
        let first = try begin()
        client.bodies[first] = ([], nil)
        try client.talk(to: server)
        server.session.goAway()
        let second = try begin()
        try client.talk(to: server)
        #expect(client.closed == [second: .refusedStream])
        #expect(client.session.request(Self.request, tag: 1) == nil && !server.session.isFinished)
        server.session.respond(first, Self.fine, hasBody: false)
        try client.talk(to: server)
        #expect(client.ended == [first] && server.session.isFinished && client.session.isFinished)
    }

    @Test("Another protocol and a broken frame end the connection with a reason")
    func violations() throws {
        let text = Array("GET /version HTTP/1.1\r\nHost: etcd\r\n\r\n".utf8)
        let other = RecordingPeer(.server)
        let error = #expect(throws: HTTP2Failure.self) { try text.withUnsafeBytes { try other.session.receive($0) } }
        #expect(error?.sentence == "the client does not speak HTTP/2")
        try client.talk(to: server)
        // Data without a stream.
        try [UInt8](repeating: 0, count: 9).withUnsafeBytes { try server.session.receive($0) }
        try client.talk(to: server)
        #expect(server.session.isFinished && server.session.violation != nil)
        #expect(client.events.last == .goAway(lastStream: 0, code: .protocolError))
    }

    @Test("A queue of bytes keeps their order while it grows, moves and is released")
    func byteQueue() {
        var random = SeededRandom(seed: 3)
        var queue = ByteQueue()
        var expected: [UInt8] = []
        for round in 0..<1000 {
            let count = Int(random.next() % 300)
            if random.next() % 2 == 0 {
                let bytes = (0..<count).map { UInt8(truncatingIfNeeded: round + $0) }
                bytes.withUnsafeBytes { queue.append($0) }
                expected += bytes
            } else {
                var taken = [UInt8](repeating: 0, count: count)
                let moved = taken.withUnsafeMutableBytes { queue.move(into: $0) }
                #expect(taken[..<moved] == expected.prefix(count))
                expected = Array(expected.dropFirst(count))
                queue.release()
            }
        }
        let rest = Array(queue.bytes)
        #expect(rest == expected)
    }
}
