import Model

/// Whether a record is in the state that its manifest asks for; each text follows the name of the record.
enum Readiness: Sendable, Equatable {
    case ready(String)
    /// The record does not serve, or does not continue, and its spec asks for that.
    case resting(String)
    case pending(String)
    /// The record does not become ready unless a person acts.
    case failed(String)

    var isReached: Bool {
        switch self {
        case .ready, .resting: true
        case .pending, .failed: false
        }
    }

    var text: String {
        switch self {
        case .ready(let text), .resting(let text), .pending(let text), .failed(let text): text
        }
    }

    /// Judges a record by the status of its current generation; `record` is nil if it does not exist.
    ///
    /// - Throws: `APIError.unintelligible` if the record cannot be read.
    init(of record: Value?, _ kind: Kind) throws {
        guard let record else {
            self = .failed("does not exist; apply its manifest first")
            return
        }
        guard record[path: "metadata", "deletionTimestamp"] == nil else {
            self = .failed("is being deleted; when it is gone, apply its manifest again")
            return
        }
        self = kind.reportsReady ? try Self.judge(record, kind) : .ready("exists")
    }

    private static func judge(_ record: Value, _ kind: Kind) throws -> Readiness {
        let conditions: [Value] = record[path: "status", "conditions"]?.array ?? []
        guard let found = conditions.first(where: { $0["type"]?.string == ConditionType.ready.rawValue }) else {
            return .pending("is not ready: Ready is not reported yet")
        }
        let ready: Condition = try Condition.read(answer: found)
        let cause: String = [ready.reason, ready.message].filter { !$0.isEmpty }.joined(separator: ": ")
        // No change of its spec repeats a backup.
        if kind == EtcdBackup.kind, [.failed, .lost].contains(try EtcdBackup(answer: record).status.phase) {
            return .failed("has failed (\(cause))")
        }
        guard let observed = ready.observedGeneration,
            observed >= record[path: "metadata", "generation"]?.integer ?? 0
        else { return .pending("is not ready: Ready is not reported yet for this spec") }
        guard ready.status != .true else { return .ready("is Ready") }
        return try exception(record, kind, reason: ready.reason, cause: cause) ?? .pending("is not ready (\(cause))")
    }

    /// The state of a record that is not Ready, if waiting does not change it.
    private static func exception(_ record: Value, _ kind: Kind, reason: String, cause: String) throws -> Readiness? {
        switch kind {
        case EtcdCluster.kind: exception(try EtcdCluster(answer: record), reason: reason, cause: cause)
        case EtcdMigration.kind: exception(try EtcdMigration(answer: record), reason: reason, cause: cause)
        case EtcdRollout.kind: exception(try EtcdRollout(answer: record), reason: reason, cause: cause)
        case EtcdGateway.kind: reason == "ClusterHibernated" ? .resting("waits for its hibernated cluster") : nil
        case EtcdInspection.kind, EtcdNotifier.kind: reason == "Suspended" ? .resting("is suspended") : nil
        default: nil
        }
    }

    private static func exception(_ cluster: EtcdCluster, reason: String, cause: String) -> Readiness? {
        let status: EtcdClusterStatus = cluster.status
        if status.phase == .hibernated, cluster.spec.hibernated { return .resting("is hibernated") }
        if status.phase == .retired, status.retirement?.isAtRest == true { return .resting("is retired") }
        if reason == "Paused", cluster.spec.paused { return .resting("is paused") }
        if status.phase == .failed, status.restore?.phase == .failed || status.recovery?.phase == .failed {
            return .failed("has failed (\(cause))")
        }
        guard reason == "Restoring" else { return nil }
        if status.phase == .standby { return .resting("follows the source of its migration") }
        return status.conditions[.restored]?.reason == "WaitingForMigration" ? .resting("waits for its migration") : nil
    }

    private static func exception(_ migration: EtcdMigration, reason: String, cause: String) -> Readiness? {
        let status: EtcdMigrationStatus = migration.status
        if status.phase == .failed { return .failed("has failed (\(cause))") }
        if migration.awaitsAcceptance || ["AlreadyCompleted", "DestinationGone"].contains(reason) {
            return .failed("needs a decision (\(cause))")
        }
        if reason == "AwaitingApproval" { return .resting("waits for the approval of its cut-over") }
        // A pause holds the next phase back, but neither a cut-over that has begun nor a change of the goal.
        let isHeld: Bool =
            migration.spec.paused && migration.spec.goal == .migrated && status.failures == 0
            && [.preflight, .seeding, .replaying, .ready].contains(status.phase)
            && [status.phase.rawValue, "Paused"].contains(reason)
        return isHeld ? .resting("is paused") : nil
    }

    private static func exception(_ rollout: EtcdRollout, reason: String, cause: String) -> Readiness? {
        switch rollout.status.phase {
        case .stopped: .failed("has stopped (\(cause))")
        case .completed, .aborted, .reverted:
            ["ClustersFailed", "PartlyReverted"].contains(reason)
                ? .failed("has failed (\(cause))") : .resting("has ended (\(cause))")
        case .paused: .resting("is paused")
        case .waiting where reason == "ApprovalNeeded": .resting("waits (\(cause))")
        default: nil
        }
    }
}
