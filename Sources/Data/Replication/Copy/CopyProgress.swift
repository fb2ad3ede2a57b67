public struct CopyProgress: Sendable, Equatable {
    public enum Phase: String, Sendable, Hashable {
        /// The copy writes every key as it was at one revision.
        case bulk = "Bulk"
        /// The copy compares both clusters and writes the differences.
        case difference = "Difference"
        /// The copy applies the changes of the source as they arrive.
        case tail = "Tail"
    }

    public var phase = Phase.bulk
    /// How much work the current phase has done.
    ///
    /// In the bulk phase it counts written keys, in a difference run compared keys of the source, and in the tail
    /// applied changes.
    public var keysCopied = 0
    /// How many keys the source has at the revision that is read; 0 while this is unknown, and in the tail.
    public var keysTotal = 0
    /// The number of bytes written since the process started.
    public var bytes = 0
    /// The revision of the source up to which the destination has all changes; 0 before the tail.
    ///
    /// It also advances with changes that are not selected, so a cut-over can wait for any revision.
    public var applied: Int64 = 0
    /// No selected key has changed after this revision and up to `applied`.
    ///
    /// It can be later than the last such change: revisions that the tail has not seen count as changes.
    public var lastChange: Int64 = 0
    /// The latest known revision of the source.
    public var sourceRevision: Int64 = 0
    /// The maximum time by which the destination lags behind the source; nil before the tail.
    public var lag: Duration?
    /// `keysCopied` per second in the last seconds.
    public var ratePerSecond = 0.0
    /// How many times both clusters had to be compared.
    ///
    /// This happens after an interruption in the bulk phase, after a compaction of required history, and after leases
    /// that could not be renewed expired.
    public var differenceRuns = 0
    /// Why the copy waits before it retries; nil if it does not wait.
    public var waiting: ReplicationError?

    /// Creates the progress of a copy that has not started.
    public init() {}
}
