/// Space usage and differences. The memory use depends on the keys, not on the size of values.
extension DatabaseFile {
    /// Reads all figures as `summary` does, counts the keys and bytes below each prefix, and finds the keys that stand
    /// out.
    ///
    /// - Throws: `DatabaseError` with the code `damaged` at the first inconsistency.
    public func profile(
        _ request: ProfileRequest, tombstones: TombstoneRule = .skipped
    ) throws(DatabaseError) -> (summary: DatabaseSummary, profile: KeyspaceProfile) {
        let (summary, profile) = try summary(tombstones, request)
        return (summary, profile ?? KeyspaceProfile())
    }

    /// Finds the keys whose values at the latest revision differ between this database and another.
    ///
    /// `report` is called once for each difference. First come the keys of the other database, in the order of their
    /// last writes, then the keys that exist only in this one. The memory use is about 100 bytes for each live key of
    /// the two databases.
    ///
    /// - Returns: the number of equal keys.
    /// - Throws: `DatabaseError` with the code `damaged` at the first inconsistency; the errors of `report`.
    public func differences(
        to other: DatabaseFile, _ report: (KeyDifference) throws -> Void
    ) throws -> Int {
        let hasher = KeyHasher()
        let mine = try LiveRecords(of: self, hasher)
        var same = 0
        // The keys that remain in the table at the end are missing in the other database.
        var table = KeyTable()
        try forEachLive(mine) { record in
            table.put(hasher.fingerprint(of: record.content.key), digest: hasher.digest(of: record.content.value))
        }
        let theirs = try LiveRecords(of: other, hasher)
        try other.forEachLive(theirs) { record in
            let digest = hasher.digest(of: record.content.value)
            switch table.removeDigest(hasher.fingerprint(of: record.content.key)) {
            case nil: try report(KeyDifference(record, .onlyInSecond))
            case digest?: same += 1
            case .some: try report(KeyDifference(record, .changed))
            }
        }
        if table.count > 0 {
            try forEachLive(mine) { record in
                guard table.removeDigest(hasher.fingerprint(of: record.content.key)) != nil else { return }
                try report(KeyDifference(record, .onlyInFirst))
            }
        }
        return same
    }

    private func forEachLive(_ live: LiveRecords, _ body: (DatabaseRecord) throws -> Void) throws {
        var ordinal = 0
        var failure: (any Error)?
        do {
            try forEachRecord { (record) throws(DatabaseError) in
                defer { ordinal += 1 }
                guard live.contains(ordinal) else { return }
                do {
                    try body(record)
                } catch {
                    // The walk can only throw its own errors, so this error is kept and thrown afterwards.
                    failure = error
                    throw DatabaseError(.cancelled, path: path, "reading was cancelled")
                }
            }
        } catch {
            throw failure ?? error
        }
    }
}
