import Glibc
import HTTP2
import Synchronization
import TestSupport
import Transport

/// A gRPC server that reacts to its requests as a script says, which a real etcd cannot be made to do.
final class ScriptedServer: Sendable {
    /// What is done with a complete request.
    enum Reaction: Sendable {
        /// The request is its own answer.
        case echo
        /// The same, after GOAWAY.
        case echoAndLeave
        /// GOAWAY at the first bytes of the first request, which gets no answer.
        case leaveEarly
        /// The stream is reset.
        case reset(HTTP2Code)
        /// The answer has only these headers.
        case headers([(name: String, value: String)])
    }

    /// What the server has seen.
    struct Record: Sendable {
        var connections = 0
        /// The stream of each list of headers and each part of a body, in order.
        var arrivals: [Int32] = []
        var requests = 0
        var mustStop = false
    }

    private final class Connection: HTTP2Delegate {
        let socket: Int32
        let server: ScriptedServer
        lazy var session = HTTP2Session(.server, settings: server.settings, delegate: self)
        var bodies: [Int32: ArraySlice<UInt8>] = [:]

        init(_ socket: Int32, _ server: ScriptedServer) { (self.socket, self.server) = (socket, server) }

        deinit { close(socket) }

        /// Reads and answers; false at the end.
        func serve() -> Bool {
            guard let bytes = TestSocket.receive(socket) else { return false }
            var output = ByteQueue()
            do {
                try bytes.withUnsafeBytes { try session.receive($0) }
                try session.send(into: &output, limit: .max)
            } catch {
                return false
            }
            TestSocket.send(socket, Array(output.bytes))
            return true
        }

        func opened(_ id: Int32) -> UInt {
            server.state.withLock { $0.arrivals.append(id) }
            return 1
        }

        func header(_ stream: HTTP2Stream, name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {}

        func data(_ stream: HTTP2Stream, _ bytes: UnsafeRawBufferPointer) {
            server.state.withLock { $0.arrivals.append(stream.id) }
            bodies[stream.id, default: []] += bytes
            session.consume(stream.id, bytes.count)
            if case .leaveEarly? = server.script.first { session.goAway() }
        }

        func ended(_ stream: HTTP2Stream) {
            let number = server.state.withLock { state in
                state.requests += 1
                return state.requests - 1
            }
            switch server.script.dropFirst(number).first ?? .echo {
            case .leaveEarly: break
            case .reset(let code): session.reset(stream.id, code)
            case .headers(let fields): session.respond(stream.id, HTTP2Headers(fields), hasBody: false)
            case .echoAndLeave:
                session.goAway()
                fallthrough
            case .echo:
                session.respond(stream.id, HTTP2Headers([(":status", "200"), ("content-type", "application/grpc")]))
            }
        }

        func closed(_ stream: HTTP2Stream, code: HTTP2Code) { bodies[stream.id] = nil }

        func body(_ stream: HTTP2Stream, into buffer: UnsafeMutableRawBufferPointer) -> HTTP2Body {
            let rest = bodies[stream.id] ?? []
            let count = min(rest.count, buffer.count)
            rest.prefix(count).withUnsafeBytes { buffer.copyMemory(from: $0) }
            bodies[stream.id] = rest.dropFirst(count)
            return count < rest.count ? .more(count) : .trailers(count, HTTP2Headers([("grpc-status", "0")]))
        }
    }

    /// The port on 127.0.0.1.
    let port: Int
    private let listener: Int32
    private let script: [Reaction]
    private let settings: HTTP2Settings
    private let state = Mutex(Record())

    private init(_ script: [Reaction], _ settings: HTTP2Settings) throws {
        (self.script, self.settings) = (script, settings)
        (listener, port) = try TestSocket.listen()
    }

    /// Runs `body` with a server that echoes all requests after those of the script.
    static func with(
        _ script: [Reaction], settings: HTTP2Settings = HTTP2Settings(),
        _ body: (ScriptedServer, Endpoint) async throws -> Void
    ) async throws {
        let server = try ScriptedServer(script, settings)
        async let ended: Void = onOwnThread { server.run() }
        do {
            defer { server.state.withLock { $0.mustStop = true } }
            try await body(server, try Endpoint(url: "http://127.0.0.1:\(server.port)"))
        }
        try await ended
    }

    /// What the server has seen so far.
    var record: Record { state.withLock { $0 } }

    private func run() {
        var connections: [Connection] = []
        while !state.withLock({ $0.mustStop }) {
            var polled = (connections.map(\.socket) + [listener]).map {
                pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
            }
            poll(&polled, nfds_t(polled.count), 50)
            connections = zip(connections, polled).filter { $1.revents == 0 || $0.serve() }.map(\.0)
            if polled.last?.revents != 0 {
                connections.append(Connection(accept(listener, nil, nil), self))
                state.withLock { $0.connections += 1 }
            }
        }
        close(listener)
    }
}
