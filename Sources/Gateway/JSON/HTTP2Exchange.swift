import HTTP2

/// A request over HTTP/2 that is not gRPC.
final class HTTP2Exchange: WebExchange {
    init(_ stream: WebStream, headers: HTTP2Headers) { stream.respond(HTTP2Headers([(":status", "404")])) }

    func receive(_ bytes: UnsafeRawBufferPointer) {}
    func requestEnded() {}
    func body(into buffer: UnsafeMutableRawBufferPointer) -> HTTP2Body { .end(0) }
    func closed() {}
}
