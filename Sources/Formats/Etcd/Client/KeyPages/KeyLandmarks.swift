/// Keys that divide a keyspace into parts which a member walks in a few milliseconds; they come from a snapshot.
public struct KeyLandmarks: Sendable {
    /// Every key in this number is a candidate, and every eighth candidate a landmark; that evens out chance.
    private static let sampling: Int = 1500
    /// The number of keys that a part hardly ever exceeds: twice the average.
    private static let largestPart: Int64 = 24_000

    /// The landmarks in key order.
    public let keys: [[UInt8]]
    /// The number of all keys in the snapshot.
    public let keyCount: Int64

    /// Reads a database once; blocks its thread.
    ///
    /// - Throws: `DatabaseError`.
    public init(of outline: DatabaseOutline, _ summary: DatabaseSummary) throws(DatabaseError) {
        var candidates: [[UInt8]] = []
        // A fixed step could always hit the same prefix of a client that writes several in turn.
        var gap: Int = .random(in: 1..<Self.sampling * 2)
        try outline.forEachVersion(summary) { record, _, isLive in
            guard isLive else { return }
            gap -= 1
            guard gap == 0 else { return }
            candidates.append(Array(record.content.key))
            gap = .random(in: 1..<Self.sampling * 2)
        }
        candidates.sort { $0.precedes($1) }
        keys = stride(from: 7, to: candidates.count, by: 8).map { candidates[$0] }
        keyCount = Int64(summary.liveKeys)
    }

    /// The most keys between two landmarks when the keyspace has grown to this size: all new keys may lie together.
    public func mostKeysInPart(of present: Int64) -> Int64 { Self.largestPart + max(0, present - keyCount) }
}
