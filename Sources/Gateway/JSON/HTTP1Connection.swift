import HTTP2

/// A connection that speaks HTTP/1.1.
final class HTTP1Connection: ClientProtocol {
    init(_ connection: ClientConnection) {}

    func receive(_ bytes: UnsafeRawBufferPointer) {}
    func produce(into output: inout ByteQueue, limit: Int) {}
    var isFinished: Bool { true }
    func shutDown() {}
    func closed() {}
}
