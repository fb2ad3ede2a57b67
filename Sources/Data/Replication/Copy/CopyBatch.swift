internal import Etcd

/// The writes of one transaction at the destination, encoded immediately.
///
/// The caller must not add a key twice, because etcd rejects such a transaction.
struct CopyBatch: Sendable {
    /// The size limits of a transaction.
    ///
    /// They fit the defaults of etcd (`--max-txn-ops` 128 and `--max-request-bytes` 1.5 MiB), with space for the
    /// condition and the checkpoint.
    struct Limits: Sendable, Hashable {
        var operations = 126
        var bytes = 1 << 20
    }

    /// A write that may leave no space for conditions in its request.
    struct Single: Sendable {
        let key: [UInt8]
        let operation: Transaction.Operation
    }

    /// The maximum number of bytes that one operation needs in addition to key and value, including the conditions of
    /// `keep`.
    static let overhead = 96

    /// With `ConflictPolicy.keep`: keys whose last change is at this revision of the destination or earlier stay
    /// unchanged.
    let kept: Int64?
    private var writer = ProtobufWriter()
    /// The number of writes.
    private(set) var operations = 0
    /// The leases of the destination that the keys use.
    private(set) var leases: Set<Int64> = []
    /// The only write, if there is exactly one and it is large.
    private(set) var single: Single?

    init(keepingUpTo kept: Int64? = nil) {
        self.kept = kept
    }

    /// The encoded operations, as fields of a `TxnRequest`.
    var fields: ProtobufWriter { writer }
    /// The size of the operations in bytes.
    var byteCount: Int { writer.count }

    /// Whether another write fits into the batch.
    ///
    /// With `keep`, every write is a nested transaction with two conditions, and etcd counts both levels against one
    /// limit.
    func hasRoom(for byteCount: Int, _ limits: Limits) -> Bool {
        guard operations > 0 else { return true }
        let most = kept == nil ? limits.operations : min(limits.operations, 62)
        return operations < most && writer.count + byteCount + Self.overhead <= limits.bytes
    }

    /// Adds a key to write.
    ///
    /// Its first `dropped` bytes are replaced with `prefix`.
    mutating func put(
        _ key: UnsafeRawBufferPointer, droppingFirst dropped: Int, prefix: [UInt8], _ value: UnsafeRawBufferPointer,
        lease: Int64
    ) {
        let key = prefix + key.dropFirst(dropped)
        add(key) { operation in
            operation.message(2) { put in
                put.bytes(1, key)
                put.bytes(2, value)
                put.int64(3, lease)
            }
        }
        if lease != 0 { leases.insert(lease) }
        let attached: PutRequest.Lease = lease == 0 ? .none : .id(lease)
        single = isSingle ? Single(key: key, operation: .put(PutRequest(key, [UInt8](value), lease: attached))) : nil
    }

    mutating func put(_ key: [UInt8], _ value: [UInt8], lease: Int64) {
        key.withUnsafeBytes { key in
            value.withUnsafeBytes { put(key, droppingFirst: 0, prefix: [], $0, lease: lease) }
        }
    }

    mutating func delete(_ key: [UInt8]) {
        add(key) { operation in
            operation.message(3) { $0.bytes(1, key) }
        }
        single = isSingle ? Single(key: key, operation: .deleteRange(DeleteRangeRequest(.key(key)))) : nil
    }

    private var isSingle: Bool { operations == 1 && byteCount > 1 << 20 }

    private mutating func add(_ key: [UInt8], _ operation: (inout ProtobufWriter) -> Void) {
        operations += 1
        guard let kept else {
            writer.message(2, operation)
            return
        }
        writer.message(2) { outer in
            outer.message(4) { inner in
                // If the key exists and has not changed since `kept`, nothing is written.
                inner.message(1) { compare in
                    compare.uint64(1, 1)
                    compare.uint64(2, 1)
                    compare.bytes(3, key)
                    compare.int64(5, 0, isRequired: true)
                }
                inner.message(1) { compare in
                    compare.uint64(1, 2)
                    compare.uint64(2, 2)
                    compare.bytes(3, key)
                    compare.int64(6, kept + 1, isRequired: true)
                }
                inner.message(3, operation)
            }
        }
    }
}
