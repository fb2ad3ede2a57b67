import Model
import Transport

/// The writes of one transaction, encoded immediately.
struct BulkWriterBatch: Sendable {
    /// The maximum number of bytes that one operation needs in addition to key and value.
    private static let overhead = 32
    /// The size in bytes from which a write is large; etcd accepts 1.5 MiB by default.
    private static let largeSize: Int = 1 << 20

    private var writer = ProtobufWriter()
    /// The hashes of the keys.
    ///
    /// If two keys have the same hash, the only effect is a smaller transaction.
    private(set) var keys: Set<UInt64> = []
    /// The number of writes.
    private(set) var operations = 0
    /// The only write, if there is exactly one and a transaction around it may be too large.
    private(set) var single: Transaction.Operation?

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
        let isSingle: Bool = operations == 1 && writer.count >= Self.largeSize
        single = isSingle ? .put(PutRequest([UInt8](key), [UInt8](value), lease: lease == 0 ? .none : .id(lease))) : nil
    }

    mutating func delete(_ key: UnsafeRawBufferPointer, hash: UInt64) {
        writer.message(2) { operation in
            operation.message(3) { $0.bytes(1, key) }
        }
        keys.insert(hash)
        operations += 1
        let isSingle: Bool = operations == 1 && writer.count >= Self.largeSize
        single = isSingle ? .deleteRange(DeleteRangeRequest(.key([UInt8](key)))) : nil
    }

    /// FNV-1a, which needs no seed and is fast for short keys.
    static func hash(_ key: UnsafeRawBufferPointer) -> UInt64 {
        StableHash(key).value
    }
}

extension EtcdClient {
    /// Applies a batch and returns its revision.
    ///
    /// - Throws: `EtcdError`, with `failedPrecondition` if its condition is false.
    func commit(_ batch: BulkWriterBatch, _ options: BulkWriter.Options) async throws(EtcdError) -> Int64 {
        let revision: Int64?
        do throws(EtcdError) {
            let outcome = try await commit(
                encodedTransaction: batch.bytes, isIdempotent: options.repeatsAmbiguous, timeout: options.timeout)
            revision = outcome.succeeded ? outcome.header.revision : nil
        } catch {
            guard error.code == .requestTooLarge, let single = batch.single else { throw error }
            revision = try await single.writeAlone(
                to: self, if: options.condition, isIdempotent: options.repeatsAmbiguous, timeout: options.timeout)
        }
        guard let revision else {
            throw EtcdError(
                .failedPrecondition, "the condition of the writes is no longer true", endpoint: endpoint.url,
                isIdempotent: options.repeatsAmbiguous)
        }
        return revision
    }
}
