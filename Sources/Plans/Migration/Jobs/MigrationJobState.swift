package import Model

package indirect enum MigrationJobState: Sendable, Equatable {
    /// The job does not run.
    case none
    case underway
    case done(MigrationResult)
    case failed(MigrationFailure)

    var isUnderway: Bool { self == .underway }
}

package indirect enum MigrationResult: Sendable, Equatable {
    /// The migration may start; with the cluster IDs of the source and of an existing destination.
    case fit(source: String, destination: String)
    /// The job was stopped.
    case ended
    /// The source is frozen at that revision.
    case frozen(Int64)
    /// Source and destination were compared.
    case proof(MigrationProof)
    /// Source and destination are equal at that revision, and the source is frozen.
    case cutOver(revision: Int64, pause: Duration, MigrationProof)
    /// The source accepts writes again.
    case thawed
    /// Whether the migration freezes the source.
    case freeze(isActive: Bool)
    /// The number of migrated keys that were removed from the source.
    case removed(Int64)
    /// The source is at that revision after the cut-over; with the writes that came late.
    case late(revision: Int64, MigrationLateWrites?)
    /// A rollback without a way back would lose that many writes.
    case loss(Int64)
    /// The serving cluster has passed the revisions that clients have seen, and is at this one.
    case raised(Int64)
    /// The destination of a rollback was checked.
    case destination(DestinationLook)
    /// The keys that only the destination has were counted, in that time.
    case newerKeys(MigrationNewerKeys, duration: Duration)
    /// All recorded changes are applied; the destination is at that revision.
    case applied(Int64)
    /// No instance of the destination's gateways serves any more.
    case sealed
    /// The gateways point to their new cluster; with the time that writes waited, and the instances that did not confirm.
    case switched(pause: Duration?, late: [String])
    /// The old source is at that revision after the way back, and its history is the destination's up to `common`.
    case closed(revision: Int64, common: Int64, isFrozen: Bool)
}
