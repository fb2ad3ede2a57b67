public import Model

/// One migration in the report: one that is under way or needs attention.
public struct MigrationReport: Structure {
    public var namespace = ""
    public var name = ""
    public var source = ""
    public var destination = ""
    public var method = MigrationMethod.exact
    public var state = ReportState.unknown
    public var phase = MigrationPhase.preflight
    public var lagRevisions: Int64?
    public var verdict: MigrationVerdict?
    public var comparedTime: Timestamp?
    public var message = ""
    /// The problem of the migration; nil if it has none.
    public var finding: ReportedFinding?

    public init() {}

    /// Creates the report of a migration for a given time.
    public init(_ migration: EtcdMigration, at now: Timestamp) {
        let status = migration.status
        namespace = migration.metadata.namespace
        name = migration.metadata.name
        source = migration.spec.sourceRef.name
        destination = migration.spec.destinationRef.name
        method = migration.spec.method
        phase = status.phase
        lagRevisions = status.phase.isOver ? nil : status.lagRevisions
        verdict = status.proof?.verdict
        comparedTime = status.proof?.time
        // While the destination is refilled repeatedly, the phase alone looks like normal progress.
        let steady = status.conditions[.steady]
        message = steady?.status == .false ? steady?.message ?? "" : status.message
        if let trouble = Self.troubleOfWayBack(migration, at: now) { message = trouble }
        if let leases = status.conditions[.leasesKept], leases.status == .false { message = leases.message }
        if let late = Self.lateWrites(migration) { message = late.message }
        if let trouble = Self.troubleAfterEnd(migration) { message = trouble }
        if let refusal = Self.refusal(migration) { message = refusal.message }
        state = Self.state(migration, at: now)
        finding = MigrationFinding.finding(of: migration, self, at: now).map { ReportedFinding($0) }
    }

    /// The overall state: different data is critical unless the spec accepts it; a migration that is neither proven nor
    /// failing is unknown.
    private static func state(_ migration: EtcdMigration, at now: Timestamp) -> ReportState {
        let status = migration.status
        let isProven = status.proof?.verdict == .equal || migration.hasAcceptedDifferences
        if status.proof?.verdict == .different, !isProven, ![.cancelled, .rolledBack].contains(status.phase) {
            return .critical
        }
        let leases: Condition? = status.conditions[.leasesKept]
        if leases?.reason == "LeasesSplit" { return .critical }
        let synced = status.conditions[.synced]
        if synced?.status == .false, synced?.reason == "SourceHistoryChanged" { return .critical }
        if let late = lateWrites(migration), late.reason != "FreezeLifted" { return .critical }
        if status.conditions[.steady]?.status == .false { return .attention }
        if status.conditions[.catchingUp]?.status == .false { return .attention }
        if status.conditions[.cutOver]?.status == .false { return .attention }
        if let ready = status.conditions[.ready], ready.status == .false,
            ["NotFollowing", "DestinationDoesNotStart"].contains(ready.reason)
        {
            return .attention
        }
        switch status.phase {
        case .failed: return .attention
        case .completed where lateWrites(migration) != nil: return .attention
        case _ where troubleAfterEnd(migration) != nil || refusal(migration) != nil: return .attention
        case .completed where troubleOfWayBack(migration, at: now) != nil: return .attention
        case .completed, .cancelled, .rolledBack: return leases?.status == .false ? .attention : .ok
        case .ready where synced?.status == .true && isProven: return .ok
        // After the first comparison, a destination that is far behind is a problem and not the normal start.
        case .replaying where status.proof != nil && synced?.status == .false,
            .ready where synced?.status == .false:
            return .attention
        case .preflight, .seeding, .replaying, .ready, .opening, .cutOver:
            return status.failures > 0 || status.cutoverFailures > 0 ? .attention : .unknown
        }
    }

    /// Why a rollback would not keep all writes now; nil if it would, or if the time for a rollback is over.
    static func troubleOfWayBack(_ migration: EtcdMigration, at now: Timestamp) -> String? {
        let isOver: Bool = migration.spec.goal != .rolledBack && migration.wayBackEnds.map { now > $0 } ?? false
        guard migration.status.phase == .completed, !isOver, let wayBack = migration.status.wayBack else { return nil }
        switch wayBack.state {
        case .broken: return "the way back is broken: \(wayBack.message)"
        case .notInStep: return "the way back is not in step: \(wayBack.message)"
        case .recording:
            guard let condition = migration.status.conditions[.wayBack], condition.status == .false,
                let since = condition.lastTransitionTime, now - since > MigrationFinding.patience
            else { return nil }
            return "the way back does not record: \(condition.message)"
        case .waiting, .inStep, .returning, .returned, .ended: return nil
        }
    }

    /// The condition Ready if a cut-over or a rollback waits until a person accepts its risks.
    static func refusal(_ migration: EtcdMigration) -> Condition? {
        migration.status.conditions[.ready].flatMap {
            $0.status == .false && ["RisksNotAccepted", "RollbackRefused"].contains($0.reason) ? $0 : nil
        }
    }

    /// The condition that says that the source takes or has writes which the destination lacks; nil if there is none.
    static func lateWrites(_ migration: EtcdMigration) -> Condition? {
        migration.status.phase == .completed ? migration.status.conditions.twoWritableEnds.first : nil
    }

    /// What is wrong with the destination after the move or after a rollback; nil if nothing is.
    static func troubleAfterEnd(_ migration: EtcdMigration) -> String? {
        let status: EtcdMigrationStatus = migration.status
        if status.phase == .completed, let ready = status.conditions[.ready], lateWrites(migration) == nil {
            let isStranded: Bool = ready.reason == "DestinationGone" && status.freezeTime != nil
            let lacksSource: Bool = status.rollback.map { $0.freezeState == .pending && !$0.message.isEmpty } ?? false
            let isHeldUp: Bool =
                ready.reason == "RollingBack"
                && (status.failures > 0 || status.nextCutoverTime != nil || lacksSource)
            return isStranded || isHeldUp ? ready.message : nil
        }
        guard status.phase == .rolledBack, let rollback = status.rollback,
            let freeze = status.conditions[.destinationFrozen], freeze.reason != "DestinationGone"
        else { return nil }
        let keys: String?
        if let newer = rollback.newerKeys {
            keys = newer.count > 0 ? status.proof?.message : nil
        } else {
            keys = "the keys that only \(migration.spec.destinationRef.name) has are not counted yet"
        }
        guard freeze.status != .true else { return keys.map { "after the rollback, \($0)" } }
        return "after the rollback, " + freeze.message + (keys.map { "; \($0)" } ?? "")
    }

    public static let fields: [Field<MigrationReport>] = [
        Field("namespace", \.namespace, "The namespace."),
        Field("name", \.name, "The name."),
        Field("source", \.source, "The cluster that the data comes from."),
        Field("destination", \.destination, "The cluster that the data goes to."),
        Field("method", \.method, "The method by which the data is moved."),
        Field("state", \.state, "The overall state: Critical, Unknown, Attention or OK."),
        Field("phase", \.phase, "The phase of the migration."),
        Field("lagRevisions", \.lagRevisions, "How many revisions the destination is behind."),
        Field("verdict", \.verdict, "The verdict of the last comparison of source and destination."),
        Field("comparedTime", \.comparedTime, "When source and destination were last compared."),
        Field("message", \.message, "The progress, or what delays it."),
        Field("finding", \.finding, "The problem of the migration, with its remedy; missing if it has none."),
    ]

    /// Whether the report shows the migration: it is under way, or it ended with a problem.
    var isNews: Bool { !phase.isOver || state != .ok }
}

extension EtcdMigration {
    /// Whether the last comparison found differences, all of which the spec accepts.
    package var hasAcceptedDifferences: Bool {
        status.proof.map { spec.accepts($0) } ?? false
    }
}
