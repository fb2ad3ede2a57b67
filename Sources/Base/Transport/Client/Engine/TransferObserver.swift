/// Supplies the request of a transfer and receives its answer.
///
/// The functions are called on the engine's thread, so they must not block.
protocol TransferObserver: AnyObject, Sendable {
    /// Receives one header line of HTTP/1.1 without its line end.
    func received(headerLine: UnsafeRawBufferPointer)
    /// Receives one header or trailer of HTTP/2.
    func received(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer)
    func received(body: UnsafeRawBufferPointer) -> BodyVerdict
    /// Supplies the next part of a streamed request.
    func supplyBody(into buffer: UnsafeMutableRawBufferPointer) -> BodySupply
    /// The transfer starts again on another connection. All data received so far is invalid.
    func restarted()
    /// Receives the result. This is called exactly once, as the last call.
    func finished(_ outcome: TransferOutcome)
}

extension TransferObserver {
    func received(headerLine: UnsafeRawBufferPointer) {}

    func received(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {}

    func supplyBody(into buffer: UnsafeMutableRawBufferPointer) -> BodySupply { .end }
}

/// The reaction of an observer to a part of the body.
enum BodyVerdict: Sendable {
    /// The observer accepted the part.
    case accepted
    /// The observer of a gRPC stream accepted the part and is now full. The socket is read again after
    /// `EngineLoop.resume`.
    case filled
    /// The observer of an HTTP stream is full. It receives the same part again after `EngineLoop.resume`.
    case full
    /// The observer rejected the part. The transfer fails, and the observer knows the reason.
    case refused
}

/// The next part of a request's body.
enum BodySupply: Sendable, Equatable {
    /// The number of bytes that were written to the buffer, at least one.
    case bytes(Int)
    /// There is no data now. The observer calls `EngineLoop.resume` later.
    case later
    case end
}

struct TransferOutcome: Sendable {
    /// Why the transfer failed; nil if the answer is complete.
    var failure: TransferFailure?
    /// Whether any byte of the request may have been sent.
    var wasStarted: Bool
    /// The HTTP status of the answer; 0 without an answer.
    var httpStatus = 0
    /// The time to open the connection, if this transfer opened one.
    var connectTime: Duration = .zero
    /// The certificates of the server as PEM texts, if the transfer asked for them and opened a connection with TLS.
    var certificates: [String] = []
}
