/// What the data of a stopped member contains, after etcd has applied its log to a copy.
public struct SurvivingData: Sendable, Equatable {
    /// The raft term of the last entry in its log.
    public var term: UInt64
    /// The raft index of that entry.
    public var index: UInt64
    /// The last revision.
    public var revision: Int64
    /// The revision up to which older ones were compacted; nil if none were.
    public var compactRevision: Int64?
    public var keys: Int64
    /// The HashKV of all keys at the last revision.
    public var hashKV: Int64
    /// Whether the write-ahead log is damaged or missing, so that the figures are those of the database alone.
    public var isLogDamaged: Bool = false

    public init(
        term: UInt64, index: UInt64, revision: Int64, compactRevision: Int64? = nil, keys: Int64, hashKV: Int64
    ) {
        (self.term, self.index, self.revision) = (term, index, revision)
        (self.compactRevision, self.keys, self.hashKV) = (compactRevision, keys, hashKV)
    }
}
