package import Model

/// What a job has found at the destination of a rollback.
package enum DestinationLook: Sendable, Equatable {
    case frozen(revision: Int64)
    /// It has no freeze, and the job was not to set one.
    case writable(revision: Int64)
    /// It cannot be frozen; `isFinal` if no later attempt may be made.
    case refused(revision: Int64, cause: String, isFinal: Bool)
    /// The source does not serve, so the job has left the destination alone.
    case sourceSilent
}

/// Decides the steps of a rollback that no way back performs, and of the time after it.
///
/// The order is that of a cut-over: the gateways are sealed, the destination is frozen, the source is released, and the
/// gateways switch. Afterwards the migration reads the freeze again, and counts the keys that only the destination has.
/// A freeze that a person has lifted is reported and not set again, because that person may have chosen the destination.
enum RollbackPlan {
    enum Decision: Equatable {
        /// Store that the rollback begins; with the reason if the destination is not to be frozen.
        case begin(sparing: String?)
        /// Take the next step of the job that freezes the destination, or reads its freeze.
        case look
        /// Take the next step of the job that counts the newer keys.
        case count
        /// Take the next step to lift the freeze of the destination.
        case lift
    }

    /// How long a rollback retries a destination that does not answer, which may be electing a leader.
    static let patience: Duration = .seconds(15)

    /// The next step of a completed migration with the goal RolledBack.
    static func next(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> MigrationPlan.Decision {
        let status: EtcdMigrationStatus = migration.status
        guard let rollback = status.rollback else {
            guard facts.hasSource else { return .rollback(.begin(sparing: withoutSource)) }
            return GatewayHandover.sealing(migration, facts, at: now)
                ?? .rollback(
                    .begin(sparing: facts.hasDestination ? migration.reasonToSpareDestination : "it is deleted"))
        }
        if migration.isDestinationFrozen {
            guard facts.hasSource, facts.hasDestination else { return .rollback(.lift) }
            if waitsForFreeze(rollback, isSourceFrozen: status.freezeTime != nil, at: now) { return .rollback(.look) }
        }
        guard status.freezeTime == nil else { return MigrationPlan.thaw(facts) }
        let (source, destination): (String, String) = (
            migration.spec.sourceRef.name, migration.spec.destinationRef.name
        )
        return .end(
            .rolledBack,
            facts.hasSource
                ? "\(source) accepts writes again; later writes to \(destination) exist only there"
                : "\(source) is deleted, so clients and gateways stay at \(destination)")
    }

    /// The next step after a rollback.
    static func afterwards(_ migration: EtcdMigration, _ facts: MigrationFacts) -> MigrationPlan.Decision {
        guard let rollback = migration.status.rollback else {
            guard migration.status.wayBack?.state == .returned else {
                // Clients may have used the destination for long since.
                return .rollback(.begin(sparing: "an earlier version of Lodestone made the rollback"))
            }
            // The way back keeps its own source frozen.
            guard migration.wayBack(among: facts.partner) == nil else { return .rest }
            return .rollback(.begin(sparing: "EtcdMigration \(migration.wayBackName) was deleted"))
        }
        let isOnlyCluster: Bool = !facts.hasSource && rollback.frozenRevision == nil
        if migration.isDestinationFrozen, !facts.hasDestination || isOnlyCluster { return .rollback(.lift) }
        guard facts.hasDestination else { return .rest }
        return .rollback(facts.newerKeys == .none ? .look : .count)
    }

    static let withoutSource: String = "the source is deleted"

    private static func waitsForFreeze(_ rollback: MigrationRollback, isSourceFrozen: Bool, at now: Timestamp) -> Bool {
        let isPatient: Bool = now - (rollback.startTime ?? now) < patience
        return switch rollback.freezeState {
        case .frozen, .lifted, .notFrozen: false
        case .unknown: isPatient
        // However long the controller was down, one attempt is made before the source is released.
        case .pending: isPatient || isSourceFrozen
        }
    }
}

extension EtcdMigration {
    /// The member ID of the alarm by which a rollback freezes the destination.
    ///
    /// It differs from that of the source, which a snapshot can bring to the destination.
    package var rollbackTag: MemberID { RaisedAlarm.freezeTag(of: "\(metadata.uid)/rollback") }

    /// The tags of the freezes that this migration lifts by itself.
    package var knownTags: [MemberID] { isDestinationFrozen ? [freezeTag, rollbackTag] : [freezeTag] }

    /// Whether the destination is to be frozen, and has not been frozen before.
    package var awaitsDestinationFreeze: Bool {
        isDestinationFrozen && status.rollback?.frozenRevision == nil && metadata.deletionTimestamp == nil
    }

    /// Requires that the record which is stored now still asks for the freeze of the destination.
    package func requireDestinationFreezeWanted(by stored: EtcdMigration?) throws(MigrationFailure) {
        guard stored?.metadata.uid == metadata.uid, stored?.awaitsDestinationFreeze == true else {
            throw MigrationFailure("CutOverEnded", "the record does not ask for the freeze any more", .again)
        }
    }
}
