/// Where the keys of a database are, so that they can be read in ranges with near ends and of similar sizes.
package struct KeyDistribution: Sendable {
    /// The bytes that a cut keeps of its key.
    private static let longestCut: Int = 1024

    /// A sorted sample of the keys, deleted ones included, because etcd also walks over those.
    package private(set) var cuts: [[UInt8]] = []
    /// The number of existing keys in each requested range.
    package private(set) var counts: [KeyRange: Int64] = [:]

    package init() {}

    /// Counts the keys of some ranges, and draws a cut for every `distance` records or `bytes` of live data.
    ///
    /// The draw is random, because clients often write their keys in a fixed rotation.
    package init(of outline: DatabaseOutline, in ranges: [KeyRange], distance: Int, bytes: Int) throws(DatabaseError) {
        let live: LiveRecords = try LiveRecords(of: outline.file, KeyHasher())
        var counts: [Int64] = ranges.map { _ in 0 }
        var cuts: Set<[UInt8]> = []
        var ordinal: Int = 0
        var weight: Int = 0
        var drawn: Int = .random(in: 0..<bytes)
        try outline.file.forEachEntry { (entry, record) throws(DatabaseError) in
            defer { ordinal += 1 }
            let key: [UInt8] = [UInt8](record.content.key)
            guard let range = ranges.firstIndex(where: { $0.contains(key) }) else { return }
            let isLive: Bool = live.contains(ordinal)
            if isLive { counts[range] += 1 }
            let size: Int = entry.original.map { Int($0.byteCount) } ?? entry.value.count
            weight += max(bytes / distance, isLive ? size : 0)
            if drawn < weight { cuts.insert(Array(key.prefix(Self.longestCut))) }
            while drawn < weight { drawn = (drawn / bytes + 1) * bytes + .random(in: 0..<bytes) }
        }
        self.cuts = cuts.sorted { $0.precedes($1) }
        self.counts = Dictionary(zip(ranges, counts)) { first, _ in first }
    }
}
