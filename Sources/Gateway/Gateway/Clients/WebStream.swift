import HTTP2

/// The stream of a request over HTTP/2 that is not gRPC; it must not be used after its exchange was closed.
final class WebStream {
    private let id: Int32
    private unowned let owner: HTTP2Connection
    /// The bytes that the exchange holds outside its call, for the memory budget.
    var bufferedBytes: Int = 0 {
        didSet { connection.bufferedBytes += bufferedBytes - oldValue }
    }

    init(id: Int32, of owner: HTTP2Connection) { (self.id, self.owner) = (id, owner) }

    var connection: ClientConnection { owner.connection }

    /// Begins the answer; the exchange is then asked for the body.
    func respond(_ headers: HTTP2Headers) {
        owner.session.respond(id, headers)
        connection.wake()
    }

    /// Lets the connection ask for more of the body.
    func resume() {
        owner.session.resume(id)
        connection.wake()
    }

    /// Breaks the stream off.
    func reset() {
        owner.session.reset(id, .internalError)
        connection.wake()
    }
}
