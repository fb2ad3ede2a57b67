import Model

/// The small buckets of a database: members, users, alarms, and the positions of raft and compaction.
///
/// A restore changes only these. Writing them into a file takes the same short time for any number of keys.
package struct SystemContent: Sendable, Equatable {
    /// The entries of all buckets except `key` and `lease`, by the name of the bucket.
    var buckets: [String: [[UInt8]: [UInt8]]] = [:]

    /// The keys of the compact revision in the bucket `meta`.
    static let compactionKeys: [[UInt8]] = ["finishedCompactRev", "scheduledCompactRev"].map { Array($0.utf8) }
    /// The buckets that stay as they are.
    private static let large: [String] = ["key", "lease"]

    /// The content of a cluster that has never run; etcd 3.5 expects the bucket `meta`.
    package static let empty: SystemContent = SystemContent(buckets: ["meta": [:]])

    init(buckets: [String: [[UInt8]: [UInt8]]]) { self.buckets = buckets }

    /// Reads the buckets of a file.
    ///
    /// - Throws: `DatabaseError`.
    package init(of file: DatabaseFile) throws(DatabaseError) {
        var buckets: [String: [[UInt8]: [UInt8]]] = [:]
        try file.forEachSystemBucket { (name, walk) throws(DatabaseError) in
            guard !Self.large.contains(name) else { return }
            var entries: [[UInt8]: [UInt8]] = [:]
            try walk { entries[Array($0.key)] = Array($0.value) }
            buckets[name] = entries
        }
        self.buckets = buckets
    }

    /// Marks all history before a revision as compacted; etcd starts at that revision if no record has a higher one.
    package mutating func compact(at revision: Int64) {
        for key in Self.compactionKeys { buckets["meta"]?[key] = RecordRevision(main: revision, sub: 0).bytes }
    }

    /// Lets a database of one revision start at a higher one, with all its history compacted.
    package mutating func raise(from revision: Int64, to raised: Int64) {
        var skipped: SkippedRevisions = SkippedRevisions(self)
        skipped.add(from: revision, to: raised)
        buckets["meta"]?[SkippedRevisions.key] = skipped.bytes
        compact(at: raised)
    }

    /// Ends the alarms NOSPACE, with which new members would reject all writes, however small their file is.
    mutating func endSpaceAlarms() {
        buckets["alarm"] = buckets["alarm"]?.filter { entry in
            entry.key.withUnsafeBytes { (try? EtcdAlarm(decoding: $0))?.kind != .noSpace }
        }
    }

    /// Makes these voters the only members that the database remembers.
    mutating func replaceMembers(with voters: [EtcdMember]) {
        buckets["members"] = Dictionary(voters.map { (Array($0.id.text.utf8), $0.voterJSON) }) { $1 }
        buckets["members_removed"] = [:]
        // etcd recognizes a database of 3.4 by the absence of both keys.
        guard ["term", "confState"].contains(where: { buckets["meta"]?[Array($0.utf8)] != nil }) else { return }
        let configuration: Value = [
            "voters": .array(voters.map { .numeral("\($0.id.rawValue)") }), "auto_leave": false,
        ]
        buckets["meta"]?[Array("confState".utf8)] = configuration.jsonBytes
    }

    /// Replaces the users, the roles and the switch of authentication.
    package mutating func replaceRights(with state: AuthState) { buckets.merge(state.buckets) { $1 } }

    /// Replaces the buckets in the database at a path, which no process uses, and reads them back.
    ///
    /// The file loses the SHA-256 of a snapshot. If writing fails, the file is deleted.
    ///
    /// - Throws: `DatabaseError`.
    package func write(into path: String) throws(DatabaseError) {
        let base = try DatabaseFile(path: path)
        let kept = try BucketList(of: base).roots.filter { Self.large.contains($0.key) }
        let output = try PageOutput(appendingTo: base, at: path)
        _ = try output.finish(buckets: try roots(in: output).merging(kept) { $1 }, isSnapshot: false)
        guard try SystemContent(of: try DatabaseFile(path: path)) == self else {
            throw DatabaseError(.damaged, path: path, "the file does not contain what was written to it")
        }
    }

    /// Writes a new snapshot with these buckets, and without keys and leases.
    ///
    /// - Throws: `DatabaseError`.
    package func writeWithoutKeys(to path: String) throws(DatabaseError) {
        var whole = self
        for name in Self.large { whole.buckets[name] = [:] }
        let output = try PageOutput(path: path)
        _ = try output.finish(buckets: try whole.roots(in: output), isSnapshot: true)
    }

    /// The entries of a bucket in key order.
    func entries(of name: String) -> [(key: [UInt8], value: [UInt8])] {
        (buckets[name] ?? [:]).sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }

    func roots(in output: PageOutput) throws(DatabaseError) -> [String: BucketRoot] {
        var roots: [String: BucketRoot] = [:]
        for name in buckets.keys.sorted() {
            var bucket = BucketWriter(output)
            for (key, value) in entries(of: name) { try bucket.add(key, value) }
            roots[name] = .tree(try bucket.finish())
        }
        return roots
    }
}
