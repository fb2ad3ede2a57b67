public import Etcd

/// The progress of a replication of a v2 store.
public struct EtcdV2Progress: Sendable, Equatable {
    public enum Phase: String, Sendable, Hashable {
        /// The replication reads the tree and writes the differences to the destination.
        case walk = "Walk"
        /// The replication applies changes as they arrive.
        case tail = "Tail"
    }

    public var phase = Phase.walk
    /// In a walk the number of compared keys of the source, afterwards the number of applied changes.
    public var keysCopied = 0
    /// In a walk the number of keys that were found so far, because the API has no count; afterwards 0.
    public var keysTotal = 0
    /// The index of the source up to which the destination has all changes; 0 before the first tail.
    ///
    /// It also advances with changes that are not selected, so a cut-over can wait for any index.
    public var applied: UInt64 = 0
    /// No selected key has changed after this index and up to `applied`.
    ///
    /// A renewed time to live has no event, so it counts only when the replication finds it.
    public var lastChange: UInt64 = 0
    /// The latest known index of the source.
    public var sourceIndex: UInt64 = 0
    /// The maximum time by which the destination lags behind the source; nil before the tail.
    ///
    /// It also increases while the source does not answer, because changes are then unknown.
    public var lag: Duration?
    /// Why the replication waits before it retries; nil if it does not wait.
    public var waiting: ReplicationError?
    /// How many times the tree was read again because the store had already deleted the required history.
    public var walksRepeated = 0
    /// The known hidden nodes, declared or found.
    ///
    /// They are copied with everything below them.
    public var hidden: Set<EtcdV2Path> = []
    /// How many changes have a key or value with U+FFFD.
    ///
    /// These may be bytes that are not UTF-8, which the v2 API cannot show.
    public var doubtful = 0
    /// The number of leases that replace times to live.
    public var leases = 0

    /// Creates the progress of a replication that has not started.
    public init() {}
}
