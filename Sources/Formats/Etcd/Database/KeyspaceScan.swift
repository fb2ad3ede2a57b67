/// Collects figures from the records of the bucket `key`, which are added in the order of their revisions.
struct KeyspaceScan {
    /// The compact revision; -1 if nothing was compacted.
    let compactRevision: Int64
    /// The last revision to include.
    ///
    /// Later records are checked but not counted.
    let limit: Int64

    private(set) var records = 0
    private(set) var tombstones = 0
    private(set) var leasedRecords = 0
    private(set) var newest = RecordRevision(main: 0, sub: -1)
    /// The number of live records that do not continue the previous version; 0 in a consistent database.
    private(set) var versionGaps = 0
    /// The records at or before the compact revision that a compaction keeps, by their position in the bucket.
    private(set) var kept = Bitmap()
    /// The newest records of the keys that exist, by their position in the bucket.
    private(set) var live: Bitmap = Bitmap()
    /// The number of records at or before the compact revision.
    private var compactedRecords = 0
    /// Whether there is a record without a key, which a restore with a higher revision writes.
    private(set) var hasMarker = false

    private let hasher = KeyHasher()
    private var table = KeyTable()

    init(compactRevision: Int64, limit: Int64) {
        self.compactRevision = compactRevision
        self.limit = limit
    }

    /// The number of keys whose newest record is not a tombstone.
    var liveKeys: Int { table.count - (hasMarker ? 1 : 0) }

    /// Whether a compaction has nothing to remove, so that HashKV covers every record.
    var keepsAll: Bool { kept.count == compactedRecords }

    /// If a compaction keeps no record, etcd hashes all records instead of none.
    var keepsNothing: Bool { table.count == 0 }

    /// What a record changes: the key, and its version before; nil if the key did not exist.
    struct Step {
        let key: KeyFingerprint
        let ordinal: Int
        let previous: KeyTable.Last?
    }

    /// Adds the next record; returns nil if it is after the limit.
    @discardableResult
    mutating func add(
        _ record: DatabaseRecord, fault: (String) -> DatabaseError
    ) throws(DatabaseError) -> Step? {
        guard record.revision > newest else {
            throw fault("the record of revision \(record.revision) comes after revision \(newest)")
        }
        newest = record.revision
        let ordinal = records
        records += 1
        guard record.revision.main <= limit else { return nil }
        let key = hasher.fingerprint(of: record.content.key)
        let isCompacted = record.revision.main <= compactRevision
        if isCompacted { compactedRecords += 1 }
        let previous: KeyTable.Last?
        if record.isTombstone {
            tombstones += 1
            previous = table.remove(key)
            if record.content.key.isEmpty { hasMarker = false }
        } else {
            previous = table.put(
                key, ordinal: ordinal, version: record.content.version,
                bytes: record.content.key.count + record.content.value.count)
            if record.content.key.isEmpty { hasMarker = true }
            if record.content.lease != 0 { leasedRecords += 1 }
            live.insert(ordinal)
            if isCompacted { kept.insert(ordinal) }
            if !isCompacted, !record.content.key.isEmpty { checkVersion(of: record, after: previous) }
        }
        if let previous {
            kept.remove(previous.ordinal)
            live.remove(previous.ordinal)
        }
        return Step(key: key, ordinal: ordinal, previous: previous)
    }

    /// The key of a record, if the record is the newest one of a key that exists.
    func liveKey(of record: DatabaseRecord, at ordinal: Int) -> KeyFingerprint? {
        let key = hasher.fingerprint(of: record.content.key)
        return table.last(of: key)?.ordinal == ordinal ? key : nil
    }

    /// After the compact revision the history is complete: a key starts at version 1, which increases by one.
    private mutating func checkVersion(of record: DatabaseRecord, after previous: KeyTable.Last?) {
        let expected = ((previous?.version ?? 0) + 1) & 0xFF_FFFF
        let startsHere = record.content.createRevision == record.revision.main
        if Int(record.content.version & 0xFF_FFFF) != expected || startsHere != (previous == nil) {
            versionGaps += 1
        }
    }
}
