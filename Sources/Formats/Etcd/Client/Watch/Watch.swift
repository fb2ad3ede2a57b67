/// The changes of a range of keys from one revision on, as an asynchronous sequence of batches.
///
/// Every event is delivered exactly once and in order, even if the connection breaks, until the watch fails. It fails
/// with `compacted` if required history was compacted, with `permissionDenied`, or with `cancelled` when its stream or
/// the reading task ends. Only one task can read a watch. A slow reader delays only its own watch. Releasing the object
/// ends the watch.
public final class Watch: AsyncSequence, Sendable {
    public typealias Element = WatchBatch
    public typealias Failure = EtcdError

    private let key: Int
    private let stream: WatchStream
    let buffer: WatchBuffer

    init(_ key: Int, _ stream: WatchStream, _ buffer: WatchBuffer) {
        self.key = key
        self.stream = stream
        self.buffer = buffer
    }

    deinit { cancel() }

    /// Whether the member confirmed the watch on the current connection, so that it keeps all later changes for it.
    package var isEstablished: Bool { stream.isEstablished(key) }

    public func cancel() {
        stream.remove(key)
    }

    public func makeAsyncIterator() -> Iterator { Iterator(watch: self) }

    /// Reads the batches of a watch.
    public struct Iterator: AsyncIteratorProtocol {
        let watch: Watch

        /// Waits for the next batch.
        ///
        /// The result is never nil, because a watch ends only with an error.
        public func next() async throws(EtcdError) -> WatchBatch? { try await watch.next() }

        /// Waits for the next batch.
        ///
        /// The result is never nil, because a watch ends only with an error.
        public func next(isolation actor: isolated (any Actor)?) async throws(EtcdError) -> WatchBatch? {
            try await watch.next()
        }
    }

    public func next() async throws(EtcdError) -> WatchBatch {
        let (batch, madeRoom) = try await buffer.next(endpoint: stream.endpointName)
        if madeRoom { stream.hasRoom(key) }
        return batch
    }

    /// The next batch if it has already arrived; nil otherwise.
    ///
    /// This allows several batches to be handled together.
    public func nextIfHere() -> WatchBatch? {
        guard let (batch, madeRoom) = buffer.nextIfHere() else { return nil }
        if madeRoom { stream.hasRoom(key) }
        return batch
    }
}
