extension DatabaseFile {
    /// The number of keys that were written or deleted after a revision, up to another one.
    ///
    /// Deletions that were compacted since are not in the file and not counted.
    ///
    /// - Throws: `DatabaseError`.
    public func keysChanged(after revision: Int64, through last: Int64 = .max) throws(DatabaseError) -> Int {
        let hasher = KeyHasher()
        var table = KeyTable()
        try forEachRecord { (record) throws(DatabaseError) in
            guard record.revision.main > revision, record.revision.main <= last, !record.content.key.isEmpty else {
                return
            }
            table.put(hasher.fingerprint(of: record.content.key), digest: 0)
        }
        return table.count
    }
}
