/// A database without its values: its structure, its keys, and a checksum of each record.
///
/// `OutlineWriter` makes it from a snapshot as that streams by. It has about 70 bytes and the key for each record, and is
/// never larger than the snapshot. The reader of whole files reads it too, so it proves the same and gives the same
/// figures. This type offers only the questions that need no values; they block their thread and throw `DatabaseError`.
public struct DatabaseOutline: Sendable {
    /// How many of the first bytes of a value the outline must have.
    package typealias KeptBytes = @Sendable (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Int

    let file: DatabaseFile

    /// Uses a whole file as its own outline.
    package init(_ file: DatabaseFile) { self.file = file }

    /// See `DatabaseFile.summary(tombstones:)`.
    package func summary(tombstones: TombstoneRule = .hashed) throws(DatabaseError) -> DatabaseSummary {
        try file.summary(tombstones: tombstones)
    }

    /// See `DatabaseFile.hashAndKeys(at:tombstones:compacted:)`.
    package func hashAndKeys(
        at revision: Int64, tombstones: TombstoneRule, compacted: Int64
    ) throws(DatabaseError) -> (hash: KeyspaceHash, keys: Int) {
        try file.hashAndKeys(at: revision, tombstones: tombstones, compacted: compacted)
    }

    /// The users, by name.
    package func logins() throws(DatabaseError) -> [StoredLogin] { try StoredLogin.all(in: file) }

    /// Calls `body` with every record in the order of the revisions; its value may end after the kept bytes.
    package func forEachRecord(_ body: (DatabaseRecord) throws(DatabaseError) -> Void) throws(DatabaseError) {
        try file.forEachRecord(body)
    }

    /// Calls `body` with every record of a key, the CRC32C of its whole message, and whether it is the newest one of a
    /// live key.
    package func forEachVersion(
        _ summary: DatabaseSummary, _ body: (DatabaseRecord, UInt32, Bool) -> Void
    ) throws(DatabaseError) {
        var ordinal: Int = 0
        try file.forEachEntry { (entry, record) throws(DatabaseError) in
            defer { ordinal += 1 }
            guard !record.content.key.isEmpty else { return }
            body(record, MessagePrint(of: entry).checksum, summary.liveRecords.contains(ordinal))
        }
    }
}
