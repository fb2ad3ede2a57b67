import Model

/// The checksum that etcd calls HashKV.
///
/// It is equal on members with the same keys and history.
public struct KeyspaceHash: Sendable, Equatable {
    /// The CRC32C of the records up to `revision` that a compaction keeps.
    public let hash: UInt32
    /// The revision of the hash, as in the request.
    public let revision: Int64
    /// The compact revision; -1 if nothing was compacted.
    ///
    /// Only hashes with the same compact revision can be compared.
    public let compactRevision: Int64

    /// Creates a hash with the two revisions that are necessary for a comparison.
    public init(hash: UInt32, revision: Int64, compactRevision: Int64) {
        self.hash = hash
        self.revision = revision
        self.compactRevision = compactRevision
    }

    /// Takes the hash from a member's answer.
    ///
    /// Before etcd 3.6 the answer does not contain the requested revision.
    public init(_ answer: HashKV, at revision: Int64) {
        self.init(hash: answer.hash, revision: answer.hashRevision ?? revision, compactRevision: answer.compactRevision)
    }
}

/// How an etcd release includes a tombstone at the compact revision in HashKV.
///
/// This matters only if no key exists at the revision of the hash. In all other cases both rules give the same hash.
public enum TombstoneRule: Sendable, Equatable {
    /// Releases before 3.4.34 and 3.5.16 include such a tombstone like any record.
    case hashed
    /// Releases from 3.4.34 and 3.5.16 on, and all of 3.6, skip it (`kvHasher.WriteKeyValue`).
    case skipped

    /// The rule of a release by its version, such as `3.4.23`.
    ///
    /// An invalid version counts as an old release.
    public init(etcdVersion text: String) {
        guard let version = EtcdVersion(text) else {
            self = .hashed
            return
        }
        let first = version.minor == 4 ? EtcdVersion(3, 4, 34) : EtcdVersion(3, 5, 16)
        self = version >= first ? .skipped : .hashed
    }
}

/// Computes the HashKV of records in order.
///
/// It starts with the name of the bucket, as `HashByRev` does.
struct KeyspaceHasher {
    private var checksum = CRC32C()

    init() {
        "key".withCString { checksum.update(UnsafeRawBufferPointer(start: $0, count: 3)) }
    }

    var value: UInt32 { checksum.value }

    mutating func add(_ entry: Page.Entry) {
        guard let original = entry.original else { return add(entry.key, entry.value) }
        checksum.update(entry.key)
        checksum.update(checksum: original.checksum, byteCount: original.byteCount)
    }

    mutating func add(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) {
        checksum.update(name)
        checksum.update(value)
    }
}
