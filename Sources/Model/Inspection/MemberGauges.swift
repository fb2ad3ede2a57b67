/// What the metrics of a member contribute to a comparison; reading them takes no lock.
public struct MemberGauges: Sendable, Equatable {
    /// The last compaction since the member started, if it has ended.
    public struct Compaction: Sendable, Equatable {
        public var revision: Int64
        /// The end, in whole seconds of the member's clock.
        public var end: Timestamp

        public init(revision: Int64, end: Timestamp) { (self.revision, self.end) = (revision, end) }
    }

    /// The number of live keys, at no certain revision.
    public var keys: Int64?
    /// When the process started, by the member's clock.
    public var start: Timestamp?
    /// The number of compactions since the start; nil while one runs.
    public var compactions: Int64?
    public var compaction: Compaction?

    public init() {}
}
