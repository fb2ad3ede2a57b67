/// Writes a streamed response.
///
/// ``HTTPServerStream/produce`` receives it.
///
/// Only one task may write at a time. The data is sent immediately and in order while the client reads. Above the queue
/// limit of the stream, ``write(_:)`` waits and ``offer(_:)`` disconnects the client.
public struct HTTPStreamWriter: Sendable {
    let exchange: HTTPExchange
    private var transform: (@Sendable ([UInt8]) -> [UInt8])?

    init(exchange: HTTPExchange) {
        self.exchange = exchange
    }

    /// Creates a writer for the same stream that transforms all data before it is sent.
    public func transforming(_ transform: @escaping @Sendable ([UInt8]) -> [UInt8]) -> HTTPStreamWriter {
        var writer = self
        writer.transform = transform
        return writer
    }

    /// Ends the stream from outside.
    ///
    /// The client sees the end after it has read all data, and the task of the producer is cancelled.
    public func end() {
        exchange.windDown()
    }

    /// Whether the client is still connected, as far as the server knows.
    public var isOpen: Bool { exchange.streamEnd == nil }

    /// Adds bytes to the stream, after the client has read enough of the earlier data.
    ///
    /// A client that reads nothing is disconnected after the idle timeout of the server.
    ///
    /// - Throws: ``HTTPStreamEnded`` if the stream has ended or the task is cancelled.
    public func write(_ bytes: [UInt8]) async throws(HTTPStreamEnded) {
        let bytes = transform?(bytes) ?? bytes
        while try !exchange.enqueue(bytes, onOverflow: .wait) {
            await exchange.waitForRoom()
            if Task.isCancelled {
                throw exchange.streamEnd ?? .cancelled
            }
        }
    }

    /// Adds bytes to the stream if there is space.
    ///
    /// - Returns: whether all bytes were added; otherwise none were.
    /// - Throws: ``HTTPStreamEnded`` if the stream has ended.
    public func tryWrite(_ bytes: [UInt8]) throws(HTTPStreamEnded) -> Bool {
        try exchange.enqueue(transform?(bytes) ?? bytes, onOverflow: .wait)
    }

    /// Calls the producer again: immediately if the stream is idle, otherwise when it returns.
    public func proceed() {
        exchange.callProducer()
    }

    /// Adds bytes to the stream without waiting.
    ///
    /// A client whose queue has no space is disconnected.
    ///
    /// - Throws: ``HTTPStreamEnded`` if the stream has ended, ``HTTPStreamEnded/clientTooSlow`` if this call ended it.
    public func offer(_ bytes: [UInt8]) throws(HTTPStreamEnded) {
        _ = try exchange.enqueue(transform?(bytes) ?? bytes, onOverflow: .cut)
    }
}
