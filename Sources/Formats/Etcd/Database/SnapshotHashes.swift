/// What the snapshot of a member holds at one revision, for a comparison with other members.
public struct SnapshotHashes: Sendable, Equatable {
    /// The number of live keys.
    public let keys: Int64
    /// The HashKV, which covers the history after `compactRevision` too.
    public let hash: UInt32
    /// The compact revision; -1 if nothing was compacted.
    public let compactRevision: Int64
    /// The hash of the live keys alone, which does not depend on compactions.
    public let liveHash: UInt32

    /// The time that a member gets to send a database of this size: 5 MB a second.
    public static func longestTransfer(of bytes: Int64) -> Duration { .seconds(min(max(0, bytes) / 5_000_000, 86400)) }

    /// Reads a database twice.
    ///
    /// - Throws: `DatabaseError`, with the code `revisionCompacted` if the revision is compacted.
    public init(of outline: DatabaseOutline, at revision: Int64) throws(DatabaseError) {
        let file: DatabaseFile = outline.file
        let compacted: Int64 = try file.compactRevision()
        guard revision >= compacted else {
            throw DatabaseError(
                .revisionCompacted, path: file.path, "a compaction has removed revision \(revision) meanwhile")
        }
        var scan: KeyspaceScan = KeyspaceScan(compactRevision: compacted, limit: revision)
        try file.forEachRecord { (record) throws(DatabaseError) in
            try scan.add(record) { DatabaseError(.damaged, path: file.path, $0) }
        }
        var (all, live, ordinal): (KeyspaceHasher, KeyspaceHasher, Int) = (KeyspaceHasher(), KeyspaceHasher(), 0)
        try file.forEachEntry { (entry, record) throws(DatabaseError) in
            defer { ordinal += 1 }
            guard record.revision.main <= revision else { return }
            if record.revision.main > compacted || scan.kept.contains(ordinal) { all.add(entry) }
            if scan.live.contains(ordinal), !record.content.key.isEmpty { live.add(entry) }
        }
        (keys, hash, compactRevision, liveHash) = (Int64(scan.liveKeys), all.value, compacted, live.value)
    }
}
