import HTTP2
import Traffic

/// A request over HTTP/2 that is not gRPC.
final class HTTP2Exchange: WebExchange {
    private let stream: WebStream
    private var call: WebCall?
    private var hasResponded: Bool = false
    private var isLookPlanned: Bool = false

    init(_ stream: WebStream, headers: HTTP2Headers) {
        self.stream = stream
        var head = WebRequestHead()
        (head.method, head.target) = (headers[":method"] ?? "", headers[":path"] ?? "")
        headers.each { head.add(String(decoding: $0, as: UTF8.self), String(decoding: $1, as: UTF8.self)) }
        call = WebCall(head, on: stream.connection) { [unowned self] in changed() }
        changed()
    }

    func receive(_ bytes: UnsafeRawBufferPointer) {
        call?.receive(bytes)
        account()
    }

    func requestEnded() { call?.requestEnded() }

    func body(into buffer: UnsafeMutableRawBufferPointer) -> HTTP2Body {
        guard let call else { return .wait }
        var count = 0
        call.advance()
        call.takeText(upTo: buffer.count) { bytes in
            buffer.copyMemory(from: bytes)
            count = bytes.count
        }
        account()
        if call.isDrained, call.state == .complete { return .end(count) }
        guard count == 0 else { return .more(count) }
        if call.state == .broken { stream.reset() }
        return .wait
    }

    func closed() {
        call.take()?.close()
        account()
    }

    private func changed() {
        guard !hasResponded else { return stream.resume() }
        guard !isLookPlanned else { return }
        isLookPlanned = true
        // The call is in the middle of a change, so its bytes are taken later in this turn.
        let loop = stream.connection.loop
        loop.at(loop.now) { [weak self] in self?.respond() }
    }

    private func respond() {
        isLookPlanned = false
        guard let call else { return }
        call.advance()
        account()
        guard let head = call.head, !hasResponded else { return }
        hasResponded = true
        var headers = HTTP2Headers([(":status", String(head.status)), ("content-type", head.contentType)])
        if let length = head.length { headers.append("content-length", String(length)) }
        stream.respond(headers)
    }

    private func account() { stream.bufferedBytes = call?.bufferedBytes ?? 0 }
}
