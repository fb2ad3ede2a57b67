package import Model

extension ConditionType {
    /// The migration removes moved keys from the source, or has removed them.
    package static let keysRemoved: ConditionType = "KeysRemoved"
}

extension EtcdMigrationStatus {
    /// Whether the destination serves without a cut-over, because the source was lost.
    ///
    /// A failover is recognized by the missing revision of a cut-over, because a manifest that is applied again resets
    /// the goal.
    package var hasFailedOver: Bool { phase == .completed && frozenRevision == nil }

    /// The last revision that any controller has recorded.
    package var lastRecorded: Int64 { max(recorded ?? 0, recordedElsewhere ?? 0) }

    /// Whether the source may lack moved keys, so that no rollback is possible.
    package var lacksMovedKeys: Bool { removedKeys != nil || conditions[.keysRemoved]?.status == .true }
}

extension EtcdMigration {
    /// The number of recorded changes that the destination does not have; they may exist nowhere else.
    package var unappliedChanges: Int64 {
        guard status.frozenRevision == nil else { return 0 }
        return max(0, status.lastRecorded - (status.applied ?? 0))
    }

    /// Whether a failover has found that its source serves.
    package var failsOverByCutOver: Bool {
        spec.goal == .failedOver && status.conditions[.sourceServes]?.status == .true
    }

    /// Whether a failover does not wait for its source.
    package var givesUpSource: Bool { spec.goal == .failedOver && !failsOverByCutOver }

    /// The record with the spec that is carried out: a failover whose source serves is an automatic cut-over.
    package var pursued: EtcdMigration {
        guard failsOverByCutOver else { return self }
        var record: EtcdMigration = self
        record.spec.goal = .migrated
        record.spec.cutover.mode = .automatic
        record.spec.paused = false
        return record
    }

    /// The member ID of the alarm by which this migration freezes its source.
    package var freezeTag: MemberID { RaisedAlarm.freezeTag(of: metadata.uid) }

    /// Whether the source may be frozen by an alarm of this migration, according to the record.
    ///
    /// If a person stops the writers, the recorded freeze has no tag, unless a freeze was found.
    package var isSourceFrozen: Bool {
        status.freezeTime != nil && (spec.cutover.freeze == .alarm || !status.freezeTag.isEmpty)
    }

    /// Whether this cluster must reject writes, because its clients move or have moved to the destination.
    package func holdsFrozen(_ cluster: EtcdCluster) -> Bool {
        // A completed migration may have frozen an earlier cluster of the same name.
        spec.sourceRef.name == cluster.metadata.name && ["", cluster.status.clusterID].contains(status.sourceClusterID)
            && (status.phase == .cutOver || isSourceFrozen)
    }

    /// Whether the migration is to freeze the source: during a cut-over, and at the end of the way back.
    package var wantsFreeze: Bool {
        guard status.freezeTime != nil else { return false }
        return status.phase == .cutOver || isClosingWayBack
    }

    /// Whether the old source has stopped following, and is yet to be checked for writes of clients.
    package var isClosingWayBack: Bool {
        guard status.phase == .completed, let wayBack = status.wayBack else { return false }
        return !wayBack.isActive && wayBack.closeTime == nil && !givesUpWayBack
    }

    /// Whether a rollback is not to wait for the way back.
    var givesUpWayBack: Bool { spec.goal == .rolledBack && acceptsLostWrites }

    /// Whether the old source is to get the recorded changes now.
    var wantsSourceToFollow: Bool { spec.wayBack || spec.goal == .rolledBack }

    /// Whether the move has left the source, whose own pass then keeps its freeze and watches it.
    package var hasRetiredSource: Bool {
        !status.retiredCluster.isEmpty && status.retiredCluster == spec.sourceRef.name
    }

    /// Whether a rollback has left the destination.
    var hasRetiredDestination: Bool { !status.retiredCluster.isEmpty && !hasRetiredSource }

    /// The name of the migration on which the old source follows the destination.
    package var wayBackName: String { "\(metadata.name.prefix(58))-back" }

    /// Whether a comparison is repeated before it counts: it has found a new difference, which would block the cut-over.
    package func needsSecondLook(at proof: MigrationProof) -> Bool {
        proof.verdict == .different && !spec.accepts(proof) && status.proof?.verdict != .different
    }

    /// The step that accepts differences; a way back takes its spec from the first migration.
    package func acceptance(of codes: [String]) -> String {
        "run \(metadata.command("edit em \(moveName)")) and add "
            + "\(codes.joined(separator: ", ")) to spec.verification.accept"
    }

    /// The step that lets the controller turn authentication on at the destination, where it must then log in.
    package var loginRemedy: String { "give \(spec.destinationRef.name) the same spec.auth as \(spec.sourceRef.name)" }

    /// The last revision that source and destination have in common after the cut-over; nil without a cut-over.
    package var commonRevision: Int64? { status.wayBack?.applied ?? status.frozenRevision }

    /// Stores that the source is frozen by this migration's alarm, or is about to be.
    package mutating func noteFreeze(at time: Timestamp) {
        status.freezeTime = time
        status.freezeTag = freezeTag.text
        status.freezeState = nil
    }

    /// Stores that this migration does not freeze the source.
    package mutating func noteThaw() {
        status.freezeTime = nil
        status.freezeTag = ""
        status.freezeState = nil
    }

    /// Whether the migration creates the data of its destination, and has not begun with another record of that name.
    func mayFill(_ destination: EtcdCluster) -> Bool {
        spec.method.restoresDestination && spec.reverses == nil
            && ["", destination.metadata.uid].contains(status.destinationUID)
    }

    /// Whether a cluster's record lacks that finalizer; a Local one needs none, because its members stop with it.
    package func mustHold(_ cluster: EtcdCluster) -> Bool {
        cluster.spec.provider != .local && !cluster.metadata.finalizers.contains(sourceHold)
    }

    /// Whether that record is the destination, and its members do not stop with it.
    package func canThaw(destination record: EtcdCluster) -> Bool {
        record.metadata.uid == status.destinationUID
            && (record.spec.provider != .local || record.metadata.deletionTimestamp == nil)
    }

    /// Whether the destination runs with leases that expire, with their keys, while no replication renews them.
    var needsLeaseKeeper: Bool {
        spec.method == .exact && [.replaying, .ready, .opening, .cutOver].contains(status.phase)
    }

    /// Stores which generation of the spec is carried out.
    ///
    /// A failover gives up recorded changes after several failures. Those of the lost source do not count, except for
    /// one, because the destination still does not follow.
    mutating func observeSpec() {
        if spec.goal == .failedOver, status.observedGeneration != metadata.generation {
            status.failures = min(status.failures, 1)
        }
        // The change may remove the cause of a failed cut-over.
        if let failed = status.conditions[.cutOver], failed.observedGeneration != metadata.generation {
            status.nextCutoverTime = nil
        }
        status.observedGeneration = metadata.generation
    }

    /// Counts a failure.
    ///
    /// A failover that waits for the destination has not failed, so it does not give up recorded changes sooner.
    mutating func count(_ failure: MigrationFailure) {
        let isWaiting =
            givesUpSource && !status.phase.isOver && failure.reason == MigrationFailure.clusterUnavailable
        status.failures = isWaiting ? max(1, status.failures) : status.failures + 1
    }
}

extension EtcdMigrationSpec {
    /// Whether a missing destination is created empty, so that the keys can be copied into it.
    package var createsEmptyDestination: Bool { method == .copy && destination != nil }
}

extension MigrationUsers {
    /// The same state with the roles of both clusters exchanged.
    var reversed: MigrationUsers {
        var users = self
        (users.sourceRevision, users.destinationRevision) = (destinationRevision, sourceRevision)
        return users
    }
}
