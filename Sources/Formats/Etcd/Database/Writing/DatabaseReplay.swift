/// All changes of one revision, in the order of the transaction.
public struct RevisionChange: Sendable, Hashable {
    public var revision: Int64
    /// The changes.
    ///
    /// There is always at least one, because every revision of etcd contains a change.
    public var events: EventList

    public init(revision: Int64, events: [WatchEvent]) { self.init(revision: revision, list: EventList(events)) }

    package init(revision: Int64, list: EventList) {
        self.revision = revision
        events = list
    }
}

/// Creates the database that a member would have had at a revision, from a snapshot and a log of later changes.
///
/// No etcd process is needed. The result is a snapshot with a SHA-256 trailer. Its revision, keys, versions and HashKV
/// are exactly those of the source at that revision, if nothing was compacted since the snapshot. Users, roles, alarms
/// and members are not in the log, so they stay as in the snapshot unless they are replaced. The memory use is a few
/// pages, and about 100 bytes for each lease and each key with a lease.
///
/// The functions must be called in this order: `init`, `add` for each change, `finish`. All of them block their thread.
/// If one throws, or if the replay is released before its end, the file is deleted.
public struct DatabaseReplay {
    public let revision: Int64
    /// The last revision that was added.
    public private(set) var reached: Int64 = 0

    private let base: DatabaseFile
    private let output: PageOutput
    private var keys: BucketWriter
    private var roots: [String: BucketRoot] = [:]
    private var leases = LeaseBook()
    /// The memory for the record that is being added.
    private var message: ProtobufWriter = ProtobufWriter()

    /// Creates a file at `path`, which must not exist, with the content of a snapshot up to the revision.
    ///
    /// - Throws: `DatabaseError`, with `revisionCompacted` if the history of the snapshot starts later.
    public init(of base: DatabaseFile, at revision: Int64, to path: String) throws(DatabaseError) {
        try self.init(of: base, at: revision, to: path) { _, _ in true }
    }

    /// The same with only some records, which `keeps` gets with their position in the bucket.
    init(
        of base: DatabaseFile, at revision: Int64, to path: String, keeping keeps: (Int, DatabaseRecord) -> Bool
    ) throws(DatabaseError) {
        self.base = base
        self.revision = revision
        output = try PageOutput(path: path, pageSize: base.pageSize)
        keys = BucketWriter(output)
        try copySystemBuckets()
        try copyRecords(keeping: keeps)
    }

    /// Continues the file of `base` itself, which has these figures, up to a revision that is not below its own.
    ///
    /// This saves the copy of all records. If the replay fails, the file is deleted.
    ///
    /// - Throws: `DatabaseError`.
    package init(
        appendingTo base: DatabaseFile, _ summary: DatabaseSummary, through revision: Int64
    ) throws(DatabaseError) {
        self.base = base
        self.revision = revision
        output = try PageOutput(appendingTo: base, at: base.path)
        keys = BucketWriter(output)
        try copySystemBuckets()
        guard case .tree(let root) = try BucketList(of: base).roots["key"] else {
            try copyRecords { _, _ in true }
            return
        }
        if summary.leasedRecords > 0 {
            try copyRecords(isWritten: true) { index, _ in summary.liveRecords.contains(index) }
        }
        reached = summary.revision
        keys = try BucketWriter(output, continuing: root, of: base.makeReader())
    }

    /// Replaces the users and roles of the snapshot; it must come before the first change.
    ///
    /// - Throws: `DatabaseError`.
    package mutating func replaceRights(with state: AuthState) throws(DatabaseError) {
        let content: SystemContent = SystemContent(buckets: state.buckets)
        roots.merge(try content.roots(in: output)) { $1 }
    }

    /// Adds the changes of the next revision.
    ///
    /// - Throws: `DatabaseError`, with `revisionInFuture` if an earlier revision is missing.
    public mutating func add(_ change: RevisionChange) throws(DatabaseError) {
        guard change.revision > reached, change.revision <= revision else { return }
        guard change.revision == reached + 1 else {
            throw DatabaseError(
                .revisionInFuture, path: base.path,
                "revision \(change.revision) follows \(reached) in the log: the revisions between are missing")
        }
        var sub: Int64 = 0
        try change.events.forEachView { (event) throws(DatabaseError) in
            try add(event, at: RecordRevision(main: change.revision, sub: sub))
            sub += 1
        }
        reached = change.revision
    }

    private mutating func add(_ event: WatchEventView, at position: RecordRevision) throws(DatabaseError) {
        let isDeletion: Bool = event.kind == .delete
        var name: [UInt8] = position.bytes
        if isDeletion { name.append(UInt8(ascii: "t")) }
        message.removeAll()
        event.writeStored(to: &message)
        try keys.add(name, message.bytes)
        leases.note(event.keyValue.key, lease: isDeletion ? 0 : event.keyValue.lease)
    }

    /// What `finish` would guess with these leases.
    package func warnings(leases known: ReplayedLeases = ReplayedLeases()) -> [String] {
        leases.guessed(by: known).warning.map { [$0] } ?? []
    }

    /// Writes the remaining data and checks that the revision was reached.
    ///
    /// The file always contains the leases that keys use at the revision. `leases` adds and removes other leases, and
    /// contains the times to live that are missing in the snapshot.
    ///
    /// - Returns: the SHA-256 of the whole file; nothing without `isSnapshot`, because a member's file has none.
    public consuming func finish(
        leases known: ReplayedLeases = ReplayedLeases(), isSnapshot: Bool
    ) throws(DatabaseError) -> [UInt8] {
        guard reached == revision else {
            throw DatabaseError(
                .revisionInFuture, path: base.path,
                "revision \(revision) is not available: the snapshot and the log end at \(reached)")
        }
        roots["key"] = .tree(try keys.finish())
        var bucket = BucketWriter(output)
        for (id, seconds) in leases.alive(by: known) {
            var message = ProtobufWriter()
            message.int64(1, id)
            message.int64(2, seconds)
            try bucket.add(bigEndian(id), message.bytes)
        }
        roots["lease"] = .tree(try bucket.finish())
        return try output.finish(buckets: roots, isSnapshot: isSnapshot)
    }

    /// Finishes the file as a snapshot, and returns the SHA-256 of the whole file.
    public consuming func finish(leases known: ReplayedLeases = ReplayedLeases()) throws(DatabaseError) -> [UInt8] {
        try finish(leases: known, isSnapshot: true)
    }

    /// Copies all buckets except keys and leases without changes.
    private mutating func copySystemBuckets() throws(DatabaseError) {
        let book = leases
        var read = book
        var copied: [String: BucketRoot] = [:]
        let output = output
        let path = base.path
        try base.forEachSystemBucket { (name, walk) throws(DatabaseError) in
            if name == "lease" {
                try walk { (entry) throws(DatabaseError) in
                    guard let lease = StoredLease(entry.value) else {
                        throw DatabaseError(
                            .damaged, path: path, "in bucket `lease`, a lease is not a valid protobuf message")
                    }
                    read.grant(lease)
                }
            } else {
                var bucket = BucketWriter(output)
                try walk { (entry) throws(DatabaseError) in try bucket.add(entry.key, entry.value) }
                copied[name] = .tree(try bucket.finish())
            }
        }
        leases = read
        roots = copied
        let compacted = try base.compactRevision()
        guard revision >= max(1, compacted) else {
            throw DatabaseError(
                .revisionCompacted, path: base.path,
                "revision \(revision) is not available: history before \(max(1, compacted)) is compacted")
        }
        reached = max(1, min(compacted, revision))
    }

    /// Reads the leases of the kept records, and writes these records unless they are in the file already.
    private mutating func copyRecords(
        isWritten: Bool = false, keeping keeps: (Int, DatabaseRecord) -> Bool
    ) throws(DatabaseError) {
        var (bucket, book, last) = (keys, leases, reached)
        let limit = revision
        var ordinal: Int = 0
        try base.forEachRawRecord { (name, value, record) throws(DatabaseError) in
            defer { ordinal += 1 }
            guard record.revision.main <= limit else { return }
            last = max(last, record.revision.main)
            guard keeps(ordinal, record) else { return }
            if !isWritten { try bucket.add(name, value) }
            book.note(record.content.key, lease: record.isTombstone ? 0 : record.content.lease)
        }
        (keys, leases, reached) = (bucket, book, last)
    }

    private func bigEndian(_ number: Int64) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { Array($0) }
    }
}
