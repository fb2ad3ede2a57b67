import HTTP2

/// What a client's connection speaks: HTTP/2 or HTTP/1.1.
protocol ClientProtocol: AnyObject {
    /// Takes decrypted bytes, from the first one on.
    func receive(_ bytes: UnsafeRawBufferPointer)
    /// Appends about `limit` bytes at most; called after `wake()` of the connection, while its socket takes bytes.
    func produce(into output: inout ByteQueue, limit: Int)
    /// Whether the connection can close after what was produced.
    var isFinished: Bool { get }
    /// Finishes the requests under way, and takes no more.
    func shutDown()
    /// The socket is gone, so all calls must be closed.
    func closed()
}

/// A request over HTTP/2 that is not gRPC.
protocol WebExchange: AnyObject {
    func receive(_ bytes: UnsafeRawBufferPointer)
    func requestEnded()
    /// Writes the next bytes of the answer.
    func body(into buffer: UnsafeMutableRawBufferPointer) -> HTTP2Body
    /// The stream is gone, so its call must be closed.
    func closed()
}
