import Model
import Transport

/// The database file of a member, delivered in pieces.
///
/// The last 32 bytes of the stream are not part of the file: they are the SHA-256 of all bytes before them. etcd leaves
/// the header of these messages empty, so the revision must be read from the file. A slow reader makes the server wait.
/// Releasing the stream ends the transfer. One task can read the stream once.
public struct SnapshotStream: AsyncSequence, Sendable {
    /// A piece of the file.
    public typealias Element = SnapshotChunk
    public typealias Failure = EtcdError

    private let stream: GRPCStream
    private let endpoint: String
    private let watchdog: ReaderWatchdog

    init(_ stream: GRPCStream, endpoint: String, readerTimeout: Duration) {
        self.stream = stream
        self.endpoint = endpoint
        watchdog = ReaderWatchdog(patience: readerTimeout) { stream.cancel() }
    }

    public func cancel() { stream.cancel() }

    public func makeAsyncIterator() -> Iterator { Iterator(stream, endpoint, watchdog) }

    /// Reads the pieces of a snapshot.
    public struct Iterator: AsyncIteratorProtocol {
        private let stream: GRPCStream
        private let endpoint: String
        private let watchdog: ReaderWatchdog
        private var progress = SnapshotProgress()

        init(_ stream: GRPCStream, _ endpoint: String, _ watchdog: ReaderWatchdog) {
            self.watchdog = watchdog
            self.stream = stream
            self.endpoint = endpoint
        }

        /// Waits for the next piece; nil at the end of a complete snapshot.
        ///
        /// - Throws: `EtcdError`, also when the server ends the stream before the file is complete.
        public mutating func next() async throws(EtcdError) -> SnapshotChunk? {
            guard watchdog.readerReturns() else {
                throw EtcdError(
                    .timeout,
                    "the snapshot could not be stored for \(watchdog.patience.goText), so Lodestone closed it; check "
                        + "the disk that receives it", endpoint: endpoint, isIdempotent: true)
            }
            defer { watchdog.readerLeaves() }
            while let message = try await receive() {
                let chunk = try decode(message)
                switch progress.take(chunk.byteCount, remaining: chunk.remainingBytes) {
                case .some: return chunk
                case .nothing: continue
                case .stuck:
                    stream.cancel()
                    throw failure("the snapshot makes no progress; \(chunk.remainingBytes) bytes are missing")
                }
            }
            guard progress.isComplete else { throw failure("the snapshot ended before its file was complete") }
            return nil
        }

        /// Waits for the next piece; nil at the end of a complete snapshot.
        public mutating func next(
            isolation actor: isolated (any Actor)?
        ) async throws(EtcdError) -> SnapshotChunk? {
            try await next()
        }

        private func receive() async throws(EtcdError) -> GRPCMessage? {
            do {
                return try await stream.next()
            } catch {
                throw EtcdError(error, isIdempotent: true)
            }
        }

        private func decode(_ message: GRPCMessage) throws(EtcdError) -> SnapshotChunk {
            do {
                return try SnapshotChunk(message)
            } catch {
                throw EtcdError(.malformedResponse, error.description, endpoint: endpoint, isIdempotent: true)
            }
        }

        private func failure(_ sentence: String) -> EtcdError {
            EtcdError(.unavailable, sentence, endpoint: endpoint, isIdempotent: true)
        }
    }
}
