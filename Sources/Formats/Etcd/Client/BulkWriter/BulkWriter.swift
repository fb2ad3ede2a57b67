/// Writes many keys quickly: it combines them in transactions, of which several run at the same time.
///
/// A single put costs a round trip and a write to disk. A transaction of up to 128 puts costs the same. Writes to the
/// same key are applied in order. Writes to different keys may be applied in any order. After an error it is unknown
/// which of the last writes were applied, so the caller must be able to write everything again.
///
/// ```
/// let summary = try await endpoints.bulkWrite { writer in
///     for pair in pairs { try await writer.put(pair.key, pair.value) }
/// }
/// ```
///
/// It is not `Sendable`: only one task writes, and it waits while the cluster is slower.
public final class BulkWriter {
    /// How writes are combined and sent.
    public struct Options: Sendable {
        /// The maximum number of operations in a transaction.
        ///
        /// The default limit of etcd is 128 (`--max-txn-ops`).
        public var operationsPerTransaction = 128
        /// The size in bytes at which a transaction is sent.
        ///
        /// The default limit of etcd is 1.5 MiB (`--max-request-bytes`).
        public var bytesPerTransaction = 1 << 20
        /// How many transactions run at the same time.
        public var transactionsInFlight = 8
        /// The time limit of one transaction.
        public var timeout: Duration = .seconds(15)
        /// How many times every member is tried before a transaction fails.
        public var rounds = 6
        /// Whether a transaction is sent again if its answer was lost.
        ///
        /// This is correct if no other client writes these keys, because the second write has the same content.
        public var repeatsAmbiguous = true
        /// A condition for every transaction.
        ///
        /// If it is false, writing fails with `failedPrecondition`.
        ///
        /// The condition prevents late requests of an earlier process from being applied.
        public var condition: Compare?

        public init() {}
    }

    /// The number and size of the writes.
    public struct Summary: Sendable, Hashable {
        /// The number of written or deleted keys.
        public var operations = 0
        public var transactions = 0
        /// The size of all transactions in bytes.
        public var bytes = 0
        /// The highest revision of a transaction.
        public var revision: Int64 = 0
    }

    private let queue: BulkWriterQueue
    private let options: Options
    private var batch: BulkWriterBatch

    init(_ queue: BulkWriterQueue, _ options: Options) {
        self.queue = queue
        self.options = options
        batch = BulkWriterBatch(options.condition)
    }

    /// Writes a key.
    ///
    /// The bytes are copied before the function returns.
    ///
    /// - Throws: `EtcdError` if an earlier write failed permanently.
    public func put(
        _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer, lease: Int64 = 0
    ) async throws(EtcdError) {
        let hash = BulkWriterBatch.hash(key)
        if !batch.hasRoom(forKey: hash, byteCount: key.count + value.count, options) { try await flush() }
        batch.put(key, value, lease: lease, hash: hash)
    }

    /// Writes a key.
    ///
    /// - Throws: `EtcdError` if an earlier write failed permanently.
    public func put(_ key: [UInt8], _ value: [UInt8], lease: Int64 = 0) async throws(EtcdError) {
        let hash = key.withUnsafeBytes(BulkWriterBatch.hash)
        if !batch.hasRoom(forKey: hash, byteCount: key.count + value.count, options) { try await flush() }
        key.withUnsafeBytes { key in
            value.withUnsafeBytes { value in batch.put(key, value, lease: lease, hash: hash) }
        }
    }

    /// Deletes a key.
    ///
    /// - Throws: `EtcdError` if an earlier write failed permanently.
    public func delete(_ key: [UInt8]) async throws(EtcdError) {
        let hash = key.withUnsafeBytes(BulkWriterBatch.hash)
        if !batch.hasRoom(forKey: hash, byteCount: key.count, options) { try await flush() }
        key.withUnsafeBytes { batch.delete($0, hash: hash) }
    }

    /// Sends the remaining writes and waits until all writes are applied.
    public func finish() async throws(EtcdError) {
        try await flush()
        try await queue.waitUntilWritten()
    }

    private func flush() async throws(EtcdError) {
        guard batch.operations > 0 else { return }
        let full = batch
        batch = BulkWriterBatch(options.condition)
        try await queue.submit(full)
    }
}

extension EtcdEndpoints {
    /// Calls `body` with a writer and waits until all its writes are applied.
    ///
    /// - Returns: the number and size of the writes.
    /// - Throws: `EtcdError`, or the errors of `body`.
    @discardableResult
    public func bulkWrite(
        options: BulkWriter.Options = BulkWriter.Options(), _ body: (BulkWriter) async throws -> Void
    ) async throws -> BulkWriter.Summary {
        let queue = BulkWriterQueue(capacity: options.transactionsInFlight)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<options.transactionsInFlight {
                group.addTask { await queue.work { (batch) throws(EtcdError) in try await write(batch, options) } }
            }
            defer { queue.close() }
            let writer = BulkWriter(queue, options)
            try await body(writer)
            try await writer.finish()
        }
        return queue.summary
    }

    private func write(_ batch: BulkWriterBatch, _ options: BulkWriter.Options) async throws(EtcdError) -> Int64 {
        try await perform(rounds: options.rounds) { (client) throws(EtcdError) in
            try await client.commit(batch, options)
        }
    }
}
