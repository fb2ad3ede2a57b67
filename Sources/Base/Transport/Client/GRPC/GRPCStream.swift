import HTTP2

/// A stream of messages in both directions.
///
/// Messages can be sent at any time, and the answers are an asynchronous sequence.
///
/// It has a separate connection, which ends with it. A slow reader slows down the server, because at most about one
/// megabyte is buffered. The sequence ends when the server ends the call successfully, and throws `GRPCError`
/// otherwise. Only one task should read it. Cancelling the reading task or releasing the object cancels the call.
/// A stream that can still send fails when the server announces its end.
public final class GRPCStream: AsyncSequence, Sendable {
    public typealias Element = GRPCMessage
    public typealias Failure = GRPCError

    private let call: GRPCStreamCall
    private let transfer: Transfer
    private let engine: HTTPEngine

    /// Starts the call.
    ///
    /// `request` is the only message to send; nil if messages are sent later.
    init(engine: HTTPEngine, pool: EndpointPool, method: String, options: CallOptions, request: [UInt8]? = nil) {
        self.engine = engine
        let verdict = GRPCVerdict(endpoint: pool.endpoint.url, isIdempotent: options.isIdempotent)
        call = GRPCStreamCall(verdict, partSize: options.partSize)
        var sent = TransferRequest(
            kind: .stream, method: "POST", path: method,
            body: request.map { .bytes(PinnedBody(framing: $0)) } ?? .streamed(byteCount: nil),
            deadline: .after(options.timeout), idleTimeout: options.idleTimeout?.limited,
            isIdempotent: options.isIdempotent)
        sent.isUnhurried = options.isUnhurried
        do {
            sent.fields = try GRPCRequestHeaders.make(pool.endpoint, method: method, metadata: options.metadata)
        } catch {
            transfer = Transfer(sent, on: pool)
            call.fail(error)
            return
        }
        transfer = Transfer(sent, on: pool)
        transfer.observer = call
        engine.loop.start(transfer)
    }

    deinit { cancel() }

    /// Sends an encoded message.
    ///
    /// It waits in a buffer until the connection is open, and is ignored after the end of the stream.
    public func send(_ bytes: [UInt8]) {
        if call.outbox.append(PinnedBody(framing: bytes)) {
            engine.loop.post(.resume(transfer, sending: true))
        }
    }

    /// Ends the sending direction.
    ///
    /// The server can continue to send.
    public func finishSending() {
        if call.outbox.finish() {
            engine.loop.post(.resume(transfer, sending: true))
        }
    }

    /// Cancels the call and closes its connection.
    ///
    /// Unread messages are deleted. A waiting reader receives an error with the code `cancelled`.
    public func cancel() {
        call.fail(call.verdict.cancelled)
        engine.loop.post(.cancel(transfer))
    }

    public func makeAsyncIterator() -> Iterator { Iterator(stream: self) }

    /// Reads the messages of a stream.
    public struct Iterator: AsyncIteratorProtocol {
        let stream: GRPCStream

        /// Waits for the next message; nil when the server ended the call successfully.
        public func next() async throws(GRPCError) -> GRPCMessage? { try await stream.next() }

        /// Waits for the next message; nil when the server ended the call successfully.
        public func next(isolation actor: isolated (any Actor)?) async throws(GRPCError) -> GRPCMessage? {
            try await stream.next()
        }
    }

    /// Waits for the next message; nil when the server ended the call successfully.
    public func next() async throws(GRPCError) -> GRPCMessage? {
        // Waiting costs more than handling a small message.
        if !Task.isCancelled, let message = call.nextIfHere(onRoom: resumeReading) { return message }
        let result = await withTaskCancellationHandler {
            await call.next(onRoom: resumeReading)
        } onCancel: {
            cancel()
        }
        return try result.get()
    }

    private func resumeReading() { engine.loop.post(.resume(transfer, sending: false)) }
}
