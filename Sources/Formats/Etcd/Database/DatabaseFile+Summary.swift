/// Reads the figures: one walk over all buckets, and a second walk over the bucket `key` if a compaction has not removed
/// all its records yet.
extension DatabaseFile {
    /// Verifies the structure of the file and reads all its figures.
    ///
    /// The structure is verified completely (see `BucketTree`), and each record individually. A changed bit inside a
    /// value is found only by `verifyTrailer` or by comparing the HashKV. The memory use is about 1 MB plus 30 to 45
    /// bytes for each live key. `tombstones` selects the etcd releases with which the hash can be compared.
    ///
    /// - Throws: `DatabaseError` with the code `damaged` at the first inconsistency.
    public func summary(tombstones: TombstoneRule = .hashed) throws(DatabaseError) -> DatabaseSummary {
        try summary(tombstones, nil).summary
    }

    /// Reads the figures, and a profile if there is a request for one, in the same walk.
    func summary(
        _ tombstones: TombstoneRule, _ request: ProfileRequest?
    ) throws(DatabaseError) -> (summary: DatabaseSummary, profile: KeyspaceProfile?) {
        var tree = BucketTree(reader: makeReader())
        var summary = DatabaseSummary()
        summary.byteCount = byteCount
        let buckets = try etcdBuckets(&tree)
        let compaction = try readSystemBuckets(buckets, &tree, into: &summary)

        var scan = KeyspaceScan(compactRevision: compaction.latest, limit: .max)
        var hasher = KeyspaceHasher()
        var largest = 0
        var isKubernetes: Bool = false
        var profiler = request.map { KeyspaceProfiler($0) }
        try walkRecords(buckets, &tree) { (record, entry, fault) throws(DatabaseError) in
            if let step = try scan.add(record, fault: fault) { profiler?.add(record, step) }
            largest = max(largest, entry.original.map { Int($0.byteCount) } ?? entry.value.count)
            hasher.add(entry)
            if !isKubernetes { isKubernetes = KubernetesKeys.isMarked(record.content.key, value: record.content.value) }
        }
        try tree.checkFreelist(at: meta.freelist)

        summary.bytesInUse = (tree.reachedPages + 2) * pageSize
        summary.revision = max(1, scan.newest.main, compaction.latest)
        summary.compactRevision = compaction.latest < 0 ? nil : compaction.latest
        summary.liveKeys = scan.liveKeys
        summary.records = scan.records
        summary.largestRecord = largest
        summary.tombstones = scan.tombstones
        summary.versionGaps = scan.versionGaps
        summary.isKubernetes = isKubernetes
        (summary.liveRecords, summary.leasedRecords) = (scan.live, scan.leasedRecords)
        let hash = scan.keepsAll ? hasher.value : try hashKept(by: scan, buckets, tombstones)
        summary.hash = KeyspaceHash(hash: hash, revision: summary.revision, compactRevision: compaction.latest)
        return (summary, try profiler.map { (profiler) throws(DatabaseError) in try profile(profiler, scan) })
    }

    /// The result of a profiler after the last record; a second walk completes its lists of keys in rare cases.
    private func profile(
        _ profiler: KeyspaceProfiler, _ scan: KeyspaceScan
    ) throws(DatabaseError) -> KeyspaceProfile {
        var profiler = profiler
        if !profiler.isComplete {
            profiler.restart()
            var ordinal = 0
            try forEachRecord { (record) throws(DatabaseError) in
                if let key = scan.liveKey(of: record, at: ordinal) { profiler.addLive(record, key) }
                ordinal += 1
            }
        }
        return profiler.result
    }

    /// The HashKV at a revision, equal to the answer of a member with the same data.
    ///
    /// The rule is that of etcd's `HashByRev`: CRC32C over the name of the bucket and all records up to the revision,
    /// in order. Of the records at or before the compact revision, only those are included that a compaction keeps. The
    /// file still contains compacted records while a scheduled compaction is not finished, so members with the same
    /// data may differ in them. `tombstones` selects the rule of the etcd release to compare with. `compacted` is a
    /// later compact revision of the other side, so that its answer can be compared with this file.
    ///
    /// - Throws: `DatabaseError` with the code `revisionCompacted` or `revisionInFuture` if the revision is not between
    ///   the compact revision and the latest revision.
    public func hashKV(
        at revision: Int64, tombstones: TombstoneRule = .hashed, compacted: Int64 = -1
    ) throws(DatabaseError) -> KeyspaceHash {
        try hashAndKeys(at: revision, tombstones: tombstones, compacted: compacted).hash
    }

    /// The result of `hashKV(at:tombstones:compacted:)`, and the number of keys at the revision.
    package func hashAndKeys(
        at revision: Int64, tombstones: TombstoneRule, compacted: Int64
    ) throws(DatabaseError) -> (hash: KeyspaceHash, keys: Int) {
        var tree = BucketTree(reader: makeReader())
        let buckets = try etcdBuckets(&tree)
        var ignored = DatabaseSummary()
        let compactRevision = max(compacted, try readSystemBuckets(buckets, &tree, into: &ignored).latest)
        guard revision >= compactRevision, revision >= 1 else {
            throw DatabaseError(
                .revisionCompacted, path: path,
                "revision \(revision) is not available: history before \(max(1, compactRevision)) is compacted")
        }
        var scan = KeyspaceScan(compactRevision: compactRevision, limit: revision)
        try walkRecords(buckets, &tree) { (record, _, fault) throws(DatabaseError) in
            try scan.add(record, fault: fault)
        }
        let latest = max(1, scan.newest.main, compactRevision)
        guard revision <= latest else {
            throw DatabaseError(
                .revisionInFuture, path: path, "revision \(revision) does not exist yet: the latest is \(latest)")
        }
        let hash: UInt32 = try hashKept(by: scan, buckets, tombstones)
        return (KeyspaceHash(hash: hash, revision: revision, compactRevision: compactRevision), scan.liveKeys)
    }

    /// Calls `body` with every record of the bucket `key`, in the order of the revisions.
    ///
    /// A record is valid only during the call.
    package func forEachRecord(_ body: (DatabaseRecord) throws(DatabaseError) -> Void) throws(DatabaseError) {
        var tree = BucketTree(reader: makeReader())
        let buckets = try etcdBuckets(&tree)
        try walkRecords(buckets, &tree) { (record, _, _) throws(DatabaseError) in try body(record) }
    }

    /// Calls `body` with every record of the bucket `key`, together with its stored key and value.
    func forEachRawRecord(
        _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer, DatabaseRecord) throws(DatabaseError) -> Void
    ) throws(DatabaseError) {
        try forEachEntry { (entry, record) throws(DatabaseError) in try body(entry.key, entry.value, record) }
    }

    /// Calls `body` with every entry of the bucket `key`, and with its record.
    func forEachEntry(_ body: (Page.Entry, DatabaseRecord) throws(DatabaseError) -> Void) throws(DatabaseError) {
        var tree = BucketTree(reader: makeReader())
        let buckets = try etcdBuckets(&tree)
        try walkRecords(buckets, &tree) { (record, entry, _) throws(DatabaseError) in try body(entry, record) }
    }

    /// Calls `body` with the name of every bucket except `key`, and a function that walks its entries.
    func forEachSystemBucket(
        _ body: (String, ((Page.Entry) throws(DatabaseError) -> Void) throws(DatabaseError) -> Void)
            throws(DatabaseError) -> Void
    ) throws(DatabaseError) {
        var tree = BucketTree(reader: makeReader())
        let buckets = try etcdBuckets(&tree)
        for (name, root) in buckets.sorted(by: { $0.key < $1.key }) where name != "key" {
            var walked = tree
            try body(name) { (visit) throws(DatabaseError) in
                try walked.walk(root) { (_, entry) throws(DatabaseError) in try visit(entry) }
            }
            tree = walked
        }
    }

    /// The times to live of all leases in the file, in seconds, by lease ID.
    ///
    /// - Throws: `DatabaseError`.
    public func leases() throws(DatabaseError) -> [Int64: Int64] {
        var leases: [Int64: Int64] = [:]
        try forEachSystemBucket { (name, walk) throws(DatabaseError) in
            guard name == "lease" else { return }
            try walk { (entry) throws(DatabaseError) in
                guard let lease = StoredLease(entry.value) else {
                    throw DatabaseError(
                        .damaged, path: path, "in bucket `lease`, a lease is not a valid protobuf message")
                }
                leases[lease.id] = lease.timeToLive
            }
        }
        return leases
    }

    /// The revision up to which history is compacted; -1 if history was never compacted.
    func compactRevision() throws(DatabaseError) -> Int64 {
        var tree = BucketTree(reader: makeReader())
        let buckets = try etcdBuckets(&tree)
        var ignored = DatabaseSummary()
        return try readSystemBuckets(buckets, &tree, into: &ignored).latest
    }

    /// Computes the hash of the records that a scan selected, in a second walk over the same bytes.
    private func hashKept(
        by scan: KeyspaceScan, _ buckets: [String: BucketRoot], _ tombstones: TombstoneRule
    ) throws(DatabaseError) -> UInt32 {
        var tree = BucketTree(reader: makeReader())
        var hasher = KeyspaceHasher()
        var ordinal = 0
        let path = path
        try tree.walk(try keyBucket(buckets)) { (page, entry) throws(DatabaseError) in
            guard let (revision, isTombstone) = RecordRevision.parse(entry.key) else {
                throw DatabaseError(.damaged, path: path, page: page, "the file changed while it was read")
            }
            defer { ordinal += 1 }
            guard revision.main <= scan.limit else { return }
            if revision.main <= scan.compactRevision, !scan.keepsNothing, !scan.kept.contains(ordinal) { return }
            if isTombstone, revision.main == scan.compactRevision, tombstones == .skipped { return }
            hasher.add(entry)
        }
        return hasher.value
    }

    private func walkRecords(
        _ buckets: [String: BucketRoot], _ tree: inout BucketTree,
        _ body: (DatabaseRecord, Page.Entry, (String) -> DatabaseError) throws(DatabaseError) -> Void
    ) throws(DatabaseError) {
        let path = path
        try tree.walk(try keyBucket(buckets)) { (page, entry) throws(DatabaseError) in
            let fault = { (detail: String) in DatabaseError(.damaged, path: path, page: page, detail) }
            try body(try DatabaseRecord(entry, fault: fault), entry, fault)
        }
    }

    /// The top-level buckets.
    ///
    /// etcd creates `key` and `meta` together with the database.
    func etcdBuckets(_ tree: inout BucketTree) throws(DatabaseError) -> [String: BucketRoot] {
        let buckets = try tree.buckets(in: .tree(meta.root))
        for name in ["key", "meta"] where buckets[name] == nil {
            throw DatabaseError(
                .notADatabase, path: path, "this is a bbolt database without etcd's bucket `\(name)`")
        }
        return buckets
    }

    func keyBucket(_ buckets: [String: BucketRoot]) throws(DatabaseError) -> BucketRoot {
        guard let root = buckets["key"] else {
            throw DatabaseError(.notADatabase, path: path, "this is a bbolt database without etcd's bucket `key`")
        }
        return root
    }
}
