import Model
import Transport

/// The writes of one transaction, encoded immediately.
struct BulkWriterBatch: Sendable {
    /// The maximum number of bytes that one operation needs in addition to key and value.
    private static let overhead = 32

    private var writer = ProtobufWriter()
    /// The hashes of the keys.
    ///
    /// If two keys have the same hash, the only effect is a smaller transaction.
    private(set) var keys: Set<UInt64> = []
    /// The number of writes.
    private(set) var operations = 0

    /// Starts a transaction, with an optional condition.
    init(_ condition: Compare? = nil) {
        if let condition { writer.message(1, condition) }
    }

    /// The encoded `TxnRequest`.
    var bytes: [UInt8] { writer.bytes }

    /// Whether another write fits into the transaction.
    ///
    /// etcd rejects a transaction that changes a key twice.
    func hasRoom(forKey hash: UInt64, byteCount: Int, _ options: BulkWriter.Options) -> Bool {
        guard operations > 0 else { return true }
        return operations < options.operationsPerTransaction
            && writer.count + byteCount + Self.overhead <= options.bytesPerTransaction && !keys.contains(hash)
    }

    mutating func put(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer, lease: Int64, hash: UInt64) {
        writer.message(2) { operation in
            operation.message(2) { put in
                put.bytes(1, key)
                put.bytes(2, value)
                put.int64(3, lease)
            }
        }
        keys.insert(hash)
        operations += 1
    }

    mutating func delete(_ key: UnsafeRawBufferPointer, hash: UInt64) {
        writer.message(2) { operation in
            operation.message(3) { $0.bytes(1, key) }
        }
        keys.insert(hash)
        operations += 1
    }

    /// FNV-1a, which needs no seed and is fast for short keys.
    static func hash(_ key: UnsafeRawBufferPointer) -> UInt64 {
        StableHash(key).value
    }
}

extension EtcdClient {
    /// Applies an encoded transaction and returns its revision.
    ///
    /// - Throws: `EtcdError`, with `failedPrecondition` if its condition is false.
    func commit(encoded request: [UInt8], isIdempotent: Bool, timeout: Duration) async throws(EtcdError) -> Int64 {
        let outcome = try await commit(encodedTransaction: request, isIdempotent: isIdempotent, timeout: timeout)
        guard outcome.succeeded else {
            throw EtcdError(
                .failedPrecondition, "the condition of the writes is no longer true", endpoint: endpoint.url,
                isIdempotent: isIdempotent)
        }
        return outcome.header.revision
    }
}
