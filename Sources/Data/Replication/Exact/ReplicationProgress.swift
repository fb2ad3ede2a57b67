public struct ReplicationProgress: Sendable, Hashable {
    /// The destination has every revision of the source up to this one.
    ///
    /// It is 0 until the destination has taken a revision, lacks none that is recorded, or `failure` says why not.
    public var applied: Int64 = 0
    /// The last revision that is recorded on the local disk.
    public var spooled: Int64 = 0
    /// The latest known revision of the source.
    public var sourceRevision: Int64 = 0
    /// Whether the source answers, so that `sourceRevision` is its present revision.
    public var hearsSource: Bool = false
    /// Whether the destination's database has reached its quota.
    public var isFull: Bool = false
    /// The age of the oldest change that the destination does not have; nil while the state of the source is unknown.
    public var lag: Duration?
    /// The number of revisions that were applied per second in the last seconds.
    public var ratePerSecond: Double = 0
    /// The number of leases at the destination.
    public var leases = 0
    /// How many transactions were sent again because they arrived out of order.
    public var repeats = 0
    /// Why the replication cannot continue; nil if there is no problem.
    public var failure: String?

    /// Creates the progress of a replication that has not started.
    public init() {}

    /// How many revisions of the source are missing at the destination.
    public var revisionsBehind: Int64 { max(sourceRevision - applied, 0) }
}
