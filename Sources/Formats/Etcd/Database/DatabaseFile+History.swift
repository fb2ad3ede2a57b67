/// Reads from a snapshot what would hold up a member: its past changes, and the distribution of its keys.
extension DatabaseFile {
    /// Where the keys of a database are, so that they can be read in ranges with near ends.
    package struct KeyDistribution: Sendable {
        /// A sorted sample of the keys, deleted ones included, because etcd also walks over those.
        package var cuts: [[UInt8]] = []
        /// The number of existing keys in each requested range.
        package var counts: [KeyRange: Int64] = [:]

        package init() {}
    }

    /// The revision after which the file has every change.
    ///
    /// Older releases remove the deletions of the compact revision itself.
    package func historyStart(tombstones: TombstoneRule) throws(DatabaseError) -> Int64 {
        let compacted: Int64 = try compactRevision()
        return tombstones == .skipped ? compacted - 1 : compacted
    }

    /// Adds the changes of some revisions to a batch, as a watch would deliver them.
    ///
    /// It reads only their pages, and ends with the revision that makes the batch `byteCount` large.
    package func addChanges(
        of revisions: ClosedRange<Int64>, to batch: inout ChangeBatch, byteCount: Int
    ) throws(DatabaseError) {
        var tree: BucketTree = BucketTree(reader: makeReader())
        let root: BucketRoot = try keyBucket(try etcdBuckets(&tree))
        tree.firstKey = RecordRevision(main: revisions.lowerBound, sub: 0).bytes
        let path: String = path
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

    /// Counts the keys of some ranges, and draws one of `distance` records as a cut.
    ///
    /// The draw is random, because clients often write their keys in a fixed rotation.
    package func distribution(in ranges: [KeyRange], distance: Int) throws(DatabaseError) -> KeyDistribution {
        let live: LiveRecords = try LiveRecords(of: self, KeyHasher())
        var result: KeyDistribution = KeyDistribution()
        var counts: [Int64] = ranges.map { _ in 0 }
        var cuts: Set<[UInt8]> = []
        var (ordinal, drawn): (Int, Int) = (0, 0)
        try forEachRecord { (record) throws(DatabaseError) in
            defer { ordinal += 1 }
            if ordinal % distance == 0 { drawn = ordinal + Int.random(in: 0..<distance) }
            let key: [UInt8] = [UInt8](record.content.key)
            guard let range = ranges.firstIndex(where: { $0.contains(key) }) else { return }
            if live.contains(ordinal) { counts[range] += 1 }
            if ordinal == drawn { cuts.insert(key) }
        }
        result.cuts = cuts.sorted { $0.precedes($1) }
        result.counts = Dictionary(zip(ranges, counts)) { first, _ in first }
        return result
    }
}
