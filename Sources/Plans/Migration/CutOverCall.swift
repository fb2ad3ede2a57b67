package import Model

/// What a ``CutOver`` asks of its caller.
///
/// A call without a named answer is answered with `done`. All times are counted from the start of the attempt, on a
/// clock that does not jump.
package indirect enum CutOverCall: Sendable {
    /// Find the serving members of the source; answer `cluster`.
    case findSource
    /// Find those of the destination; answer `cluster`.
    case findDestination
    /// Answer `otherFreeze`.
    case findOtherFreeze
    /// Answer `gateways`, with all of the namespace.
    case listGateways
    /// Answer `record`, with the migration that is stored now.
    case readRecord
    /// Answer `progress`, with the last report of the replication.
    case readProgress
    /// Answer `revision`, which a quorum of the source must confirm.
    case readRevision
    case sleep(Duration)

    /// Connect the instances to the cluster that they will serve next; answer `votes`.
    case prepare(EtcdGateway, for: EtcdCluster)
    /// Let writes wait at the instances; answer `votes`.
    case hold(GatewayOrder, [EtcdGateway])
    /// Stop reads and streams too, until the decision is stored; answer `votes`.
    case seal(GatewayOrder, [EtcdGateway])
    /// End the holds with these names.
    case release([String], [EtcdGateway])

    /// Answer `alarm`: whether this migration freezes the source.
    case readAlarm
    /// Freeze the source; answer `raised`.
    case raiseAlarm
    case liftAlarm
    /// Lift the alarm that the destination has from the snapshot of its frozen source.
    case liftCopiedAlarm

    /// Take over the verification of the bulk; fail if it does not apply any more.
    case takeVerification
    /// Verify what can still be verified before writes stop.
    case approach(until: Duration)
    /// Verify the rest, at the revision of a source that takes no writes; answer `proof`.
    case compare(at: Int64, until: Duration)
    /// Raise the destination's revision at least to this one; answer `revision`, with the one that it has then.
    case pad(to: Int64)
    /// Make watches of the destination fail that start before this revision.
    case endWatches(before: Int64)

    package enum Answer: Sendable {
        case done
        case cluster(EtcdCluster)
        /// Nil if no other migration has frozen the source.
        case otherFreeze(MigrationFailure?)
        case gateways([EtcdGateway])
        case record(EtcdMigration?)
        case progress(MigrationProgress?)
        case revision(Int64)
        case votes([GatewayBallot.Vote])
        case alarm(isActive: Bool)
        /// With the time of the request, which follows several checks.
        case raised(at: Duration)
        case proof(MigrationProof)
    }
}
