import Model

/// Answers whether a database has had a write; it is asked in the order of the revisions, and needs little memory.
struct HistoryCursor {
    enum Answer {
        case has
        case lacks
        /// A compaction has removed the record, if there was one.
        case hides
    }

    private struct Record {
        let revision: RecordRevision
        let checksum: UInt32
    }

    let compacted: Int64
    /// The revision of the last write, which a compaction may have removed.
    let lastWrite: Int64

    private let file: DatabaseFile
    private let skipped: SkippedRevisions
    private var records: ArraySlice<Record> = []
    private var hasEnded: Bool = false
    /// The records that follow those of the file.
    private let tail: [Record]

    private static let batchSize: Int = 1 << 16

    init(of file: DatabaseFile, followedBy changes: [RevisionChange] = []) throws(DatabaseError) {
        self.file = file
        tail = changes.flatMap { change in
            zip(Int64(0)..., change.events).map {
                Record(
                    revision: RecordRevision(main: change.revision, sub: $0), checksum: MessagePrint(of: $1).checksum)
            }
        }
        compacted = try file.compactRevision()
        var skipped: SkippedRevisions = SkippedRevisions(try SystemContent(of: file))
        if compacted >= RevisionRaise.usual, !skipped.contains(compacted) {
            // Earlier releases and etcdutl note no raise, but it shows until the next compaction.
            var last: Int64 = 1
            let limit: Int64 = compacted
            try file.forEachRecord { if $0.revision.main <= limit, !$0.content.key.isEmpty { last = $0.revision.main } }
            let isUnknownRaise: Bool =
                compacted - last >= RevisionRaise.usual && skipped.raises.allSatisfy { $0.upperBound <= last }
            if isUnknownRaise { skipped.add(from: last, to: compacted) }
        }
        self.skipped = skipped
        let revision: Int64 = try BucketList(of: file).latestRevision()
        lastWrite = changes.last?.revision ?? skipped.lastWrite(at: revision)
    }

    /// `checksum` is that of the record's message; nil if only the revision is known.
    mutating func answer(_ revision: RecordRevision, checksum: UInt32?) throws(DatabaseError) -> Answer {
        while let first = records.first, first.revision < revision { records.removeFirst() }
        if records.isEmpty, !hasEnded { try read(from: revision) }
        if let checksum, let found = records.first, found.revision == revision {
            return found.checksum == checksum ? .has : .lacks
        }
        if revision.main > lastWrite || skipped.contains(revision.main) { return .lacks }
        return revision.main <= compacted || checksum == nil ? .hides : .lacks
    }

    private mutating func read(from start: RecordRevision) throws(DatabaseError) {
        var tree: BucketTree = BucketTree(reader: file.makeReader())
        let root: BucketRoot = try file.keyBucket(try file.etcdBuckets(&tree))
        tree.firstKey = start.bytes
        let path: String = file.path
        var batch: [Record] = []
        do throws(DatabaseError) {
            try tree.walk(root) { (page, entry) throws(DatabaseError) in
                guard let revision = RecordRevision.parse(entry.key)?.revision else {
                    throw DatabaseError(.damaged, path: path, page: page, "a record has no revision")
                }
                guard revision >= start else { return }
                batch.append(Record(revision: revision, checksum: MessagePrint(of: entry).checksum))
                if batch.count == Self.batchSize {
                    throw DatabaseError(.cancelled, path: path, "the batch is complete")
                }
            }
            hasEnded = true
            batch += tail.filter { $0.revision >= start }
        } catch {
            guard batch.count == Self.batchSize else { throw error }
        }
        records = batch[...]
    }
}
