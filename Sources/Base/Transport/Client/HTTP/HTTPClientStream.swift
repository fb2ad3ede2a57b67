/// An HTTP/1.1 answer whose body is an asynchronous sequence of parts.
///
/// A slow reader slows down the server. The sequence ends with the body, and throws `HTTPClientError` if the connection
/// breaks before. Only one task should read it. Cancelling the reading task or releasing the value cancels the request
/// and closes its connection.
public struct HTTPClientStream: AsyncSequence, Sendable {
    /// A part of the body.
    public typealias Element = [UInt8]
    public typealias Failure = HTTPClientError

    /// The status and the header fields.
    public let head: HTTPClientHead
    private let body: Body

    init(head: HTTPClientHead, body: Body) {
        self.head = head
        self.body = body
    }

    /// The status, 200 or higher.
    ///
    /// It may report an error.
    public var status: Int { head.status }

    /// Cancels the request and closes its connection.
    ///
    /// A waiting reader receives an error of the kind `cancelled`.
    public func cancel() { body.cancel() }

    public func makeAsyncIterator() -> Iterator { Iterator(body: body) }

    /// Reads the parts of a body.
    public struct Iterator: AsyncIteratorProtocol {
        let body: Body

        /// Waits for the next part; nil at the end of the body.
        public func next() async throws(HTTPClientError) -> [UInt8]? { try await body.next() }

        /// Waits for the next part; nil at the end of the body.
        public func next(isolation actor: isolated (any Actor)?) async throws(HTTPClientError) -> [UInt8]? {
            try await body.next()
        }
    }

    /// Owns the request.
    ///
    /// The request is cancelled when this object is released.
    final class Body: Sendable {
        private let call: HTTPClientStreamCall
        private let transfer: Transfer
        private let engine: HTTPEngine

        init(call: HTTPClientStreamCall, transfer: Transfer, engine: HTTPEngine) {
            self.call = call
            self.transfer = transfer
            self.engine = engine
        }

        deinit { cancel() }

        func cancel() {
            call.cancelled()
            engine.loop.post(.cancel(transfer))
        }

        func head() async throws(HTTPClientError) -> HTTPClientHead {
            let result = await withTaskCancellationHandler {
                await call.head()
            } onCancel: {
                cancel()
            }
            return try result.get()
        }

        func next() async throws(HTTPClientError) -> [UInt8]? {
            let result = await withTaskCancellationHandler {
                await call.next { engine.loop.post(.resume(transfer, sending: false)) }
            } onCancel: {
                cancel()
            }
            return try result.get()
        }
    }
}
