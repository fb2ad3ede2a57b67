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
/// Unless the spec accepts a loss, the destination must have no newer write: before anything is stopped, and again once
/// it is frozen. The order is that of a cut-over: the gateways are sealed, the destination is frozen, the decision is
/// stored, the source is released, and the gateways switch. Until the decision, the rollback can be abandoned.
/// Afterwards the migration counts the keys that only the destination has.
enum RollbackPlan {
    enum Decision: Equatable {
        /// Take the next step of the job that counts the writes which would be lost.
        case countLoss
        /// Store that the rollback begins; with the reason if the destination is not to be frozen.
        case begin(sparing: String?)
        /// Take the next step of the job that freezes the destination, or reads its revision.
        case look
        /// Store that the loss is unknown, for this cause.
        case refuse(String)
        /// Store that the source serves again.
        case decide
        /// Store that the destination keeps serving.
        case abandon
        /// Take the next step of the job that counts the newer keys.
        case count
        /// Take the next step to lift the freeze of the destination.
        case lift
    }

    /// How long a rollback retries a destination that does not answer, which may be electing a leader.
    static let patience: Duration = .seconds(15)

    /// The next step of a completed migration; nil if it neither wants a rollback nor has begun one.
    static func next(_ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp) -> MigrationPlan.Decision?
    {
        let status: EtcdMigrationStatus = migration.status
        guard let rollback = status.rollback else { return beginning(migration, facts, at: now) }
        guard rollback.decisionTime == nil else { return ending(migration, facts) }
        guard facts.hasSource else { return .rollback(migration.isDestinationFrozen ? .lift : .decide) }
        guard migration.beginsPlainRollback else { return .rollback(migration.isDestinationFrozen ? .lift : .abandon) }
        if migration.isDestinationFrozen {
            guard facts.hasDestination else { return .rollback(.lift) }
            if waitsForFreeze(rollback, isSourceFrozen: status.freezeTime != nil, at: now) { return .rollback(.look) }
        }
        // A destination that is yet to be frozen can still get writes.
        if migration.isDestinationFrozen, rollback.freezeState != .frozen, !migration.acceptsLostWrites {
            return .rollback(.refuse(rollback.message.isEmpty ? "it does not answer" : rollback.message))
        }
        return .rollback(migration.acceptsLostWrites || facts.lossCount == .done(.loss(0)) ? .decide : .countLoss)
    }

    private static func beginning(
        _ migration: EtcdMigration, _ facts: MigrationFacts, at now: Timestamp
    ) -> MigrationPlan.Decision? {
        let status: EtcdMigrationStatus = migration.status
        let hasSeal: Bool = facts.jobs.keys.contains { $0.kind == .sealGateways }
        guard migration.wantsPlainRollback else {
            return hasSeal || status.rollbackLoss != nil || status.nextCutoverTime != nil ? .rollback(.abandon) : nil
        }
        guard facts.hasSource else { return .rollback(.begin(sparing: withoutSource)) }
        // The gateways of an abandoned attempt are released first.
        if status.nextCutoverTime != nil, let step = GatewayHandover.sealing(migration, facts, at: now) { return step }
        guard migration.beginsPlainRollback else { return .rollback(hasSeal ? .abandon : .countLoss) }
        guard !facts.isSourceKept else { return .wait("starting \(migration.spec.sourceRef.name)") }
        return GatewayHandover.sealing(migration, facts, at: now)
            ?? .rollback(.begin(sparing: facts.hasDestination ? migration.reasonToSpareDestination : "it is deleted"))
    }

    private static func ending(_ migration: EtcdMigration, _ facts: MigrationFacts) -> MigrationPlan.Decision {
        guard migration.status.freezeTime == nil else { return MigrationPlan.thaw(facts) }
        let source: String = migration.spec.sourceRef.name
        let destination: String = migration.spec.destinationRef.name
        guard facts.hasSource else {
            return .end(.rolledBack, "\(source) is deleted, so clients and gateways stay at \(destination)")
        }
        let rest: String =
            migration.status.rollbackLoss?.writes == 0
            ? "\(destination) had no newer write" : "later writes to \(destination) exist only there"
        return .end(.rolledBack, "\(source) accepts writes again; \(rest)")
    }

    /// The next step after a rollback.
    static func afterwards(_ migration: EtcdMigration, _ facts: MigrationFacts) -> MigrationPlan.Decision {
        guard migration.status.rollback != nil else {
            // The way back has retired its own source.
            guard migration.status.wayBack?.state != .returned else { return .rest }
            // Clients may have used the destination for long since.
            return .rollback(.begin(sparing: "an earlier version of Lodestone made the rollback"))
        }
        if migration.isDestinationFrozen, !migration.hasRetiredDestination, !facts.hasDestination {
            return .rollback(.lift)
        }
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
            && beginsPlainRollback && status.rollback?.decisionTime == nil
    }

    /// Requires that the record which is stored now still asks for the freeze of the destination.
    package func requireDestinationFreezeWanted(by stored: EtcdMigration?) throws(MigrationFailure) {
        guard stored?.metadata.uid == metadata.uid, stored?.awaitsDestinationFreeze == true else {
            throw MigrationFailure("CutOverEnded", "the record does not ask for the freeze any more", .again)
        }
    }
}
