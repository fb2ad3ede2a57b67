/// The observer of an HTTP/1.1 request whose answer is read in parts.
///
/// `@unchecked Sendable` is correct because only the engine's thread uses the header reader. The queues have their own
/// locks.
final class HTTPClientStreamCall: TransferObserver, @unchecked Sendable {
    private let endpoint: String
    private let heads = StreamQueue<HTTPClientHead, HTTPClientError>()
    private let chunks = StreamQueue<[UInt8], HTTPClientError>()
    private var reader = HTTPHeadReader()

    init(_ endpoint: String) {
        self.endpoint = endpoint
    }

    /// Waits for the header.
    func head() async -> Result<HTTPClientHead, HTTPClientError> {
        await heads.next {}.flatMap { head in
            head.map { .success($0) } ?? .failure(error("the server ended the answer before its head was complete"))
        }
    }

    /// Waits for the next part of the body.
    func next(onRoom: () -> Void) async -> Result<[UInt8]?, HTTPClientError> { await chunks.next(onRoom: onRoom) }

    /// Ends the answer for its reader and deletes unread parts.
    func cancelled() {
        let error = HTTPClientError(
            .cancelled, TransferFailure.cancelled.sentence, endpoint: endpoint, wasSent: .unknown, isIdempotent: false)
        heads.finish(.failure(error))
        chunks.finish(.failure(error), discarding: true)
    }

    func received(headerLine: UnsafeRawBufferPointer) {
        if reader.read(headerLine) {
            heads.put(reader.head, byteCount: 0)
        }
    }

    func received(body: UnsafeRawBufferPointer) -> BodyVerdict {
        if chunks.isFull() {
            return .full
        }
        chunks.put(Array(body), byteCount: body.count)
        return .accepted
    }

    func restarted() {
        preconditionFailure("A stream is never attempted twice: its chunks may have been read.")
    }

    func finished(_ outcome: TransferOutcome) {
        let end: Result<Void, HTTPClientError> =
            if let failure = outcome.failure {
                .failure(HTTPClientError(failure, outcome, endpoint: endpoint, isIdempotent: false))
            } else {
                .success(())
            }
        heads.finish(end)
        chunks.finish(end)
    }

    private func error(_ sentence: String) -> HTTPClientError {
        HTTPClientError(.unavailable, sentence, endpoint: endpoint, wasSent: .unknown, isIdempotent: false)
    }
}
