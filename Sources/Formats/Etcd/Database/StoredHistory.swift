/// The changes since the last compaction, which a snapshot has in the order of their revisions.
package struct StoredHistory: Sendable {
    private let file: DatabaseFile

    package init(of file: DatabaseFile) { self.file = file }

    /// The revision after which the file has every change.
    ///
    /// Older releases remove the deletions of the compact revision itself.
    package func start(tombstones: TombstoneRule) throws(DatabaseError) -> Int64 {
        let compacted: Int64 = try file.compactRevision()
        return tombstones == .skipped ? compacted - 1 : compacted
    }

    /// Adds the changes of some revisions to a batch, as a watch would deliver them.
    ///
    /// It reads only their pages, and ends with the revision that makes the batch `byteCount` large.
    package func addChanges(
        of revisions: ClosedRange<Int64>, to batch: inout ChangeBatch, byteCount: Int
    ) throws(DatabaseError) {
        var tree: BucketTree = BucketTree(reader: file.makeReader())
        let root: BucketRoot = try file.keyBucket(try file.etcdBuckets(&tree))
        tree.firstKey = RecordRevision(main: revisions.lowerBound, sub: 0).bytes
        let path: String = file.path
        var isComplete: Bool = false
        do throws(DatabaseError) {
            try tree.walk(root) { (page, entry) throws(DatabaseError) in
                let record: DatabaseRecord = try DatabaseRecord(entry) {
                    DatabaseError(.damaged, path: path, page: page, $0)
                }
                let revision: Int64 = record.revision.main
                // A record without a key is the marker of a restore with a higher revision.
                guard revision >= revisions.lowerBound, !record.content.key.isEmpty else { return }
                isComplete =
                    revision > revisions.upperBound || revision > batch.revision && batch.byteCount >= byteCount
                guard !isComplete else { throw DatabaseError(.cancelled, path: path, "the batch is complete") }
                var pair: KeyValueView = record.content
                pair.modRevision = revision
                batch.add(record.isTombstone ? .delete : .put, pair)
            }
        } catch {
            guard isComplete else { throw error }
        }
    }
}
