import Threads

/// One request and its answer in the engine.
///
/// `@unchecked Sendable` is correct because other threads only pass on the reference and read the constants `request`
/// and `pool`. Everything else is used only by the engine's thread, and before the start by the creator.
final class Transfer: @unchecked Sendable {
    enum Phase {
        /// Created, but not yet passed to the engine's thread.
        case created
        /// Waiting for a free connection.
        case waiting
        case running(CurlEasy)
        /// Given to a connection for gRPC, which may not be open yet.
        case connected(GRPCConnection)
        /// Finished, and the observer was informed.
        case finished
    }

    let request: TransferRequest
    let pool: EndpointPool
    /// The observer; nil after the end, which breaks the reference cycle.
    var observer: (any TransferObserver)?
    var phase = Phase.created
    /// Why the transfer ended before its start.
    var failureBeforeStart: TransferFailure?
    /// The timer of the present deadline.
    var timer: TimerHeap<Transfer, ContinuousClock.Instant>.ID?
    /// Whether the server may have got the request in any attempt.
    var wasStarted = false
    /// Whether sending began in the current attempt.
    var attemptWasStarted = false
    /// Whether the server started to answer in the current attempt.
    var hasAnswer = false
    /// The sockets that the current attempt created.
    var madeSockets: [Int32] = []
    /// The socket that libcurl uses in the current attempt.
    var socket: Int32?
    /// Whether the pool counts a connection for the current attempt.
    var holdsConnection = false
    /// Whether the current attempt uses a connection that was already open; libcurl then may not open another one.
    var isRider = false
    /// Whether the current attempt tried to open a connection although it was not allowed to, or got an ended one.
    var wasRefusedSocket = false
    /// Whether a socket could not be created because there was no free file descriptor.
    var lacksDescriptors = false
    /// Whether the transfer was retried after a broken connection.
    var wasRepeated = false
    /// Whether the idle timeout has replaced the deadline.
    var hasBegun = false
    /// When the server last sent data or, for a call, received data.
    var lastSign: ContinuousClock.Instant
    /// Whether a slow reader has paused the stream.
    var isHeldUp = false
    /// The HTTP/2 stream of the current attempt; nil until it has one.
    var stream: Int32?
    /// How much of its body the current attempt has sent over HTTP/2; nil after the end.
    var bodyOffset: Int? = 0
    /// How often a gRPC server did not take the request.
    var refusals: Int = 0

    init(_ request: TransferRequest, on pool: EndpointPool) {
        self.request = request
        self.pool = pool
        lastSign = .now
    }

    /// Passes a part of the answer to the observer.
    func receive(_ body: UnsafeRawBufferPointer) -> BodyVerdict {
        let verdict = observer?.received(body: body) ?? .refused
        if request.kind == .stream || request.idleTimeout != nil {
            lastSign = .now
            isHeldUp = verdict == .full || verdict == .filled
        }
        return verdict
    }

    /// Requests the next part of the body from the observer; nil after the end of the transfer.
    func supplyBody(into buffer: UnsafeMutableRawBufferPointer) -> BodySupply? {
        // More data is asked for after the connection accepted the earlier data, so this shows progress.
        if request.kind == .call {
            lastSign = .now
        }
        return observer?.supplyBody(into: buffer)
    }

    /// Passes the header lines of the answer to the observer, each without its line end.
    ///
    /// libcurl normally delivers single lines. If lines arrive while a transfer is paused, it delivers them together
    /// (`pausewrite` in its sendf.c).
    func receive(headers: UnsafeRawBufferPointer) {
        hasAnswer = true
        HeaderLine.forEach(in: headers) { observer?.received(headerLine: $0) }
    }

    /// Reports the end to the observer, once.
    func finish(_ outcome: TransferOutcome) {
        phase = .finished
        let listener = observer
        observer = nil
        listener?.finished(outcome)
    }
}
