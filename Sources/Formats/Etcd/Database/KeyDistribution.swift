/// Where the keys of a database are, so that they can be read in ranges with near ends.
package struct KeyDistribution: Sendable {
    /// A sorted sample of the keys, deleted ones included, because etcd also walks over those.
    package private(set) var cuts: [[UInt8]] = []
    /// The number of existing keys in each requested range.
    package private(set) var counts: [KeyRange: Int64] = [:]

    package init() {}

    /// Counts the keys of some ranges, and draws one of `distance` records as a cut.
    ///
    /// The draw is random, because clients often write their keys in a fixed rotation.
    package init(of outline: DatabaseOutline, in ranges: [KeyRange], distance: Int) throws(DatabaseError) {
        let live: LiveRecords = try LiveRecords(of: outline.file, KeyHasher())
        var counts: [Int64] = ranges.map { _ in 0 }
        var cuts: Set<[UInt8]> = []
        var (ordinal, drawn): (Int, Int) = (0, 0)
        try outline.forEachRecord { (record) throws(DatabaseError) in
            defer { ordinal += 1 }
            if ordinal % distance == 0 { drawn = ordinal + Int.random(in: 0..<distance) }
            let key: [UInt8] = [UInt8](record.content.key)
            guard let range = ranges.firstIndex(where: { $0.contains(key) }) else { return }
            if live.contains(ordinal) { counts[range] += 1 }
            if ordinal == drawn { cuts.insert(key) }
        }
        self.cuts = cuts.sorted { $0.precedes($1) }
        self.counts = Dictionary(zip(ranges, counts)) { first, _ in first }
    }
}
