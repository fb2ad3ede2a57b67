/// The keys in which the data of two members of a cluster differs at one revision.
public struct KeyspaceDivergence: Sendable, Equatable {
    /// A key that is not the same in two databases.
    public struct Key: Sendable, Equatable {
        public let key: [UInt8]
        /// The revision of the last write in the first database; nil if the key does not exist there.
        public let revision: Int64?
        /// The revision of the last write in the second database; nil if the key does not exist there.
        public let otherRevision: Int64?
        /// Whether the newest values are equal, so that only revisions or older versions differ.
        public let isValueEqual: Bool
    }

    /// The number of keys that differ.
    public internal(set) var count = 0
    /// The first of these keys: those with different values, then the others, each by revision.
    public internal(set) var keys: [Key] = []

    /// The number of keys whose details are compared, which limits the memory; further ones are only counted.
    static let mostKeys = 100_000
}

extension DatabaseFile {
    /// Finds the keys that make the HashKV of two members differ.
    ///
    /// All versions of a key that HashKV covers are compared, with their revisions. If a member has lost a write, the
    /// revisions of all later writes differ, and the list starts with the lost one. The memory use is about 100 bytes for
    /// each key.
    ///
    /// - Parameters:
    ///   - other: The database of another member.
    ///   - revision: A revision; what one database lacks up to it differs.
    ///   - limit: The number of keys to return.
    /// - Returns: The number of keys that differ, and the first of them.
    /// - Throws: `DatabaseError`, with the code `revisionCompacted` if one database is compacted after the revision.
    public func divergence(
        from other: DatabaseFile, at revision: Int64, limit: Int
    ) throws(DatabaseError) -> KeyspaceDivergence {
        let compacted = max(try compactRevision(), try other.compactRevision())
        guard revision >= compacted else {
            throw DatabaseError(
                .revisionCompacted, path: path, "history before \(compacted) is compacted, also revision \(revision)")
        }
        let hasher = KeyHasher()
        let mine = try versionDigests(at: revision, compacted, hasher)
        let theirs = try other.versionDigests(at: revision, compacted, hasher)
        var differing = KeyTable()
        var found: [[UInt8]: DivergentPair] = [:]
        for (file, side) in [(self, \DivergentPair.first), (other, \.second)] {
            try file.forEachRecord { (record) throws(DatabaseError) in
                let name = hasher.fingerprint(of: record.content.key)
                guard mine.digest(of: name) != theirs.digest(of: name) else { return }
                if differing.insert(name), found.count < KeyspaceDivergence.mostKeys {
                    found[Array(record.content.key)] = DivergentPair()
                }
                found[Array(record.content.key)]?[keyPath: side].add(record, at: revision, hasher)
            }
        }
        var result = KeyspaceDivergence()
        result.count = differing.count
        result.keys = Array(found.map { $1.key(named: $0) }.sorted { $0.precedes($1) }.prefix(limit))
        return result
    }

    /// One digest for each key, over all versions of the key that HashKV covers at a revision.
    private func versionDigests(
        at limit: Int64, _ compacted: Int64, _ hasher: KeyHasher
    ) throws(DatabaseError) -> KeyTable {
        var table = KeyTable()
        try forEachRawRecord { (name, message, record) throws(DatabaseError) in
            guard record.revision.main <= limit, !record.content.key.isEmpty else { return }
            let key = hasher.fingerprint(of: record.content.key)
            let isCompacted = record.revision.main <= compacted
            // Of the versions up to the compact revision, a compaction keeps only the newest, and no deletion.
            guard !isCompacted || !record.isTombstone else {
                _ = table.removeDigest(key)
                return
            }
            let earlier = isCompacted ? 0 : table.digest(of: key) ?? 0
            let own = hasher.digest(of: name) &* 3 &+ hasher.digest(of: message)
            table.put(key, digest: earlier &* 0x9E37_79B9_7F4A_7C15 &+ own)
        }
        return table
    }
}

/// The states of one key in two databases.
private struct DivergentPair {
    /// The state in one database, from records that are added oldest first.
    struct Side {
        /// The revision of the last write up to the compared revision; nil if the key does not exist then.
        var revision: Int64?
        /// The digest of the value at the compared revision; 0 if the key does not exist then.
        var value: UInt64 = 0
        /// The digest of the newest value; 0 if the key does not exist.
        var newest: UInt64 = 0

        mutating func add(_ record: DatabaseRecord, at limit: Int64, _ hasher: KeyHasher) {
            newest = record.isTombstone ? 0 : hasher.digest(of: record.content.value) | 1
            guard record.revision.main <= limit else { return }
            value = newest
            revision = record.isTombstone ? nil : record.revision.main
        }
    }

    var first = Side()
    var second = Side()

    func key(named name: [UInt8]) -> KeyspaceDivergence.Key {
        // If a member has lost a write, its revisions are lower, and the last writes before the compared revision are
        // others. Their newest values are equal.
        let isEqual = first.value == second.value || first.newest == second.newest
        return KeyspaceDivergence.Key(
            key: name, revision: first.revision, otherRevision: second.revision, isValueEqual: isEqual)
    }
}

extension KeyspaceDivergence.Key {
    fileprivate func precedes(_ other: Self) -> Bool {
        guard isValueEqual == other.isValueEqual else { return other.isValueEqual }
        let (own, theirs) = (first, other.first)
        return own != theirs ? own < theirs : key.lexicographicallyPrecedes(other.key)
    }

    /// The earliest revision of the key.
    private var first: Int64 { min(revision ?? .max, otherRevision ?? .max) }
}
