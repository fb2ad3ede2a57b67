/// The writes that one history has and another one never had; a write is one revision.
///
/// A history that is only behind has none, although the other one has since changed or deleted its keys.
package struct UnsharedWrites: Sendable, Equatable {
    /// The number of writes that the other history is proven to lack.
    package var count: Int = 0
    /// The number of further writes about which a compaction or damage hides the answer.
    package var unverified: Int = 0
    /// The last revision before the first of all these writes that both histories have; 0 if none is known.
    package var sharedRevision: Int64 = 0
    /// The revision of the history's last write; 0 if it is unknown.
    package var lastRevision: Int64 = 0
    /// The keys of the last proven writes, oldest first.
    package var keys: [[UInt8]] = []
    /// The number of compared requests, if only the end of a write-ahead log could be compared.
    package var comparedRequests: Int?

    static let mostKeys: Int = 3

    package init(count: Int = 0, unverified: Int = 0, sharedRevision: Int64 = 0, lastRevision: Int64 = 0) {
        self.count = count
        self.unverified = unverified
        self.sharedRevision = sharedRevision
        self.lastRevision = lastRevision
    }

    /// Whether the other history is proven to have every write.
    package var isNone: Bool { count == 0 && unverified == 0 && comparedRequests == nil }

    mutating func note(key: [UInt8]) {
        guard !key.isEmpty else { return }
        keys = (keys.filter { $0 != key } + [key]).suffix(Self.mostKeys)
    }
}
