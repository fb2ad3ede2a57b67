/// What happens to a stream when its producer returns.
public enum HTTPStreamTurn: Sendable {
    /// Everything is written, and the stream ends.
    case finished
    /// The stream stays open without a task.
    ///
    /// The owner of the writer continues to write, or calls the producer again with ``HTTPStreamWriter/proceed()``.
    case idle
}

/// A streamed response body.
///
/// `produce` writes until it returns, the client leaves or the server stops.
public struct HTTPServerStream: Sendable {
    /// How many bytes can wait for a slow client before the writer must wait or the client is disconnected.
    public var queueLimit: Int
    /// The bytes that are sent on a silent stream, so that both sides detect a lost connection; empty for none.
    public var heartbeat: [UInt8]
    /// Writes the stream.
    ///
    /// Its task is cancelled when the client leaves or the server stops.
    public var produce: @Sendable (HTTPStreamWriter) async -> HTTPStreamTurn
    /// Called once, after the stream has ended and its producer, if it ran, has returned.
    public var closed: @Sendable () -> Void

    /// Creates a stream.
    ///
    /// - Parameters:
    ///   - queueLimit: How many bytes can wait for a slow client.
    ///   - heartbeat: The bytes that are sent on a silent stream.
    ///   - closed: Called once after the end.
    ///   - produce: Writes the stream.
    public init(
        queueLimit: Int = 256 * 1024, heartbeat: [UInt8] = [], closed: @escaping @Sendable () -> Void = {},
        produce: @escaping @Sendable (HTTPStreamWriter) async -> HTTPStreamTurn
    ) {
        self.queueLimit = queueLimit
        self.heartbeat = heartbeat
        self.closed = closed
        self.produce = produce
    }
}
