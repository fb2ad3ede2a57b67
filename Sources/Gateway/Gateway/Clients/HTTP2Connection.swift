import HTTP2
import Transport

/// Turns the streams of a client's HTTP/2 connection into calls, and their answers into frames.
final class HTTP2Connection: ClientProtocol, HTTP2Delegate, CallSink {
    private static let answerHead: HTTP2Headers = HTTP2Headers([
        (":status", "200"), ("content-type", "application/grpc"),
    ])
    private static let success: HTTP2Headers = HTTP2Headers([("grpc-status", "0")])

    unowned let connection: ClientConnection
    private(set) lazy var session: HTTP2Session = HTTP2Session(.server, settings: settings, delegate: self)
    private var calls: [Int32: Call] = [:]
    private var exchanges: [Int32: (exchange: any WebExchange, stream: WebStream)] = [:]
    /// The headers of the request that is arriving.
    private var headers: HTTP2Headers = HTTP2Headers()
    private var arriving: (stream: Int32, isGRPC: Bool, isPost: Bool) = (0, false, false)
    private var isShuttingDown: Bool = false
    private var hasSaidGoodbye: Bool = false

    init(_ connection: ClientConnection) { self.connection = connection }

    private var settings: HTTP2Settings {
        var settings = HTTP2Settings()
        settings.maximumStreams = connection.loop.bounds.callsPerConnection
        settings.maximumHeaderBytes = connection.loop.bounds.headerBytes
        return settings
    }

    // MARK: The connection

    var isFinished: Bool { session.isFinished }

    func receive(_ bytes: UnsafeRawBufferPointer) {
        do { try session.receive(bytes) } catch { connection.close(error.sentence) }
    }

    func produce(into output: inout ByteQueue, limit: Int) {
        do { try session.send(into: &output, limit: limit) } catch { connection.close(error.sentence) }
    }

    /// Announces the end, and refuses streams only when the client has heard of it (RFC 9113, 6.8).
    func shutDown() {
        isShuttingDown = true
        session.announceShutdown()
        connection.loop.at(connection.loop.now + .millisecond) { [weak self] in
            // A ping would overtake the announcement in the same write.
            self?.session.ping()
            self?.connection.wake()
        }
        connection.loop.at(connection.loop.now + .second) { [weak self] in self?.sayGoodbye() }
    }

    func closed() {
        let (open, others) = (calls, exchanges)
        (calls, exchanges) = ([:], [:])
        for call in open.values { call.close() }
        for other in others.values { other.exchange.closed() }
    }

    private func sayGoodbye() {
        guard !hasSaidGoodbye else { return }
        hasSaidGoodbye = true
        session.goAway()
        connection.wake()
    }

    // MARK: Streams

    func opened(_ id: Int32) -> UInt {
        headers.removeAll()
        arriving = (id, false, false)
        return 1
    }

    func header(_ stream: HTTP2Stream, name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
        guard stream.id == arriving.stream else { return }
        if name.spells("content-type") {
            var start = value
            arriving.isGRPC = start.takeFirst(16).spells("application/grpc")
        } else if name.spells(":method") {
            arriving.isPost = value.spells("POST")
        } else if name.spells("user-agent"), connection.peer.userAgent.isEmpty {
            connection.peer.userAgent = String(decoding: value.prefix(128), as: UTF8.self)
        }
        headers.append(name: name, value: value)
    }

    func headersEnded(_ stream: HTTP2Stream, endsStream: Bool) {
        guard stream.id == arriving.stream else { return }
        arriving.stream = 0
        guard arriving.isGRPC, arriving.isPost else {
            // Each exchange may keep its headers, and no budget counts them.
            guard exchanges.count < 256 else { return session.abandon(stream.id, .refusedStream) }
            let web = WebStream(id: stream.id, of: self)
            let exchange = HTTP2Exchange(web, headers: headers)
            exchanges[stream.id] = (exchange, web)
            return
        }
        let call = connection.loop.begin(peer: connection.peer, sink: self)
        call.clientStream.id = stream.id
        calls[stream.id] = call
        session.retag(stream.id, call.tag)
        headers.each(call.header)
        call.headersEnded()
    }

    func data(_ stream: HTTP2Stream, _ bytes: UnsafeRawBufferPointer) {
        if let call = Call.of(stream) { return call.receive(bytes) }
        session.consume(stream.id, bytes.count)
        exchanges[stream.id]?.exchange.receive(bytes)
    }

    func ended(_ stream: HTTP2Stream) {
        if let call = Call.of(stream) { call.requestEnded() } else { exchanges[stream.id]?.exchange.requestEnded() }
    }

    func closed(_ stream: HTTP2Stream, code: HTTP2Code) {
        if let call = calls.removeValue(forKey: stream.id) { return call.close() }
        guard let other = exchanges.removeValue(forKey: stream.id) else { return }
        other.exchange.closed()
        other.stream.bufferedBytes = 0
    }

    func body(_ stream: HTTP2Stream, into buffer: UnsafeMutableRawBufferPointer) -> HTTP2Body {
        guard let call = Call.of(stream) else { return exchanges[stream.id]?.exchange.body(into: buffer) ?? .wait }
        var bytes = call.answer.bytes
        let part = bytes.takeFirst(buffer.count)
        buffer.copyMemory(from: part)
        if !part.isEmpty { call.answerTaken(part.count) }
        guard bytes.isEmpty, let status = call.status else { return .more(part.count) }
        guard status.code != .ok else { return .trailers(part.count, Self.success) }
        var trailers = HTTP2Headers()
        status.append(to: &trailers)
        return .trailers(part.count, trailers)
    }

    func happened(_ event: HTTP2Event) {
        if case .settings = event { connection.hasGreeted = true }
        if case .pingAnswered = event, isShuttingDown { sayGoodbye() }
    }

    // MARK: Calls

    func answerChanged(_ call: Call) {
        let id = call.clientStream.id
        connection.wake()
        if call.isCut {
            // gRPC clients read a refused stream as Unavailable and may repeat it, which a write must not invite.
            session.abandon(id, call.kind.isWrite ? .internalError : .refusedStream)
            calls[id] = nil
            call.close()
        } else if call.clientStream.hasHeaders {
            session.resume(id)
        } else if call.answer.isEmpty, let status = call.status {
            call.clientStream.hasHeaders = true
            var headers = Self.answerHead
            status.append(to: &headers)
            session.respond(id, headers, hasBody: false)
        } else {
            call.clientStream.hasHeaders = true
            session.respond(id, Self.answerHead)
        }
    }

    func requestTaken(_ call: Call, count: Int) {
        session.consume(call.clientStream.id, count)
        connection.wake()
    }
}
