import Inspectors
package import Model

/// Work on a cluster that a user or its spec asked for, and that disturbs the cluster for a time.
package struct DeclaredWork: Sendable, Equatable {
    /// What is done, such as "the upgrade to 3.5.26".
    package let name: String
    /// How long work explains problems; afterwards they are sent although it continues.
    static let limit = Duration.seconds(3600)

    /// The checks of the checkup declare their own findings.
    private static let disturbed = CheckCatalogue.causedByWork.union([
        .clusterDegraded, .memberUnreachable, .memberSilent, .memberReadFails, .memberWithoutQuorum, .quorumAtRisk,
        .readsTimeOut, .slowProbe, .memberLags, .notCompared, .membershipUncertain, .memberListsDiffer,
        .frozenByMigration, .learnerMissing,
    ])
    private var explained = DeclaredWork.disturbed

    /// Whether the work explains a problem; it never explains a critical one.
    package func disturbs(_ problem: Problem) -> Bool {
        problem.finding.severity < .critical && explained.contains(problem.id.code)
    }

    /// The present work on a cluster; nil if there is none, or if it has taken too long.
    ///
    /// `migrations` are those of the fleet. A completed one explains without a limit that its source is frozen.
    package init?(on cluster: EtcdCluster, _ migrations: [EtcdMigration], at now: Timestamp) {
        let status = cluster.status
        func isRecent(_ start: Timestamp?) -> Bool { start.map { now - $0 < Self.limit } ?? false }
        let freezes = migrations.filter { migration in
            migration.metadata.namespace == cluster.metadata.namespace
                && migration.spec.sourceRef.name == cluster.metadata.name
                && migration.status.conditions[.sourceFrozen]?.status == .true
        }
        if let operation = status.operation, operation.state == .running, isRecent(operation.startTime) {
            name = Self.name(of: operation.type)
        } else if let rollout = status.rollout, rollout.completionTime == nil, rollout.stopReason.isEmpty,
            isRecent(rollout.memberTime ?? rollout.startTime)
        {
            name = rollout.from == rollout.to ? "the change of settings" : "the upgrade to \(rollout.to)"
        } else if let action = status.action, isRecent(action.startTime), let name = Self.name(of: action.cause) {
            self.name = name
        } else if let maintenance = status.maintenance, maintenance.completionTime == nil,
            isRecent(maintenance.startTime)
        {
            name = "maintenance"
        } else if let migration = freezes.first(where: {
            isRecent($0.status.conditions[.sourceFrozen]?.lastTransitionTime)
        }) {
            name = "the \(migration.spec.reverses == nil ? "cut-over" : "rollback") of \(migration.moveName)"
        } else if let migration = freezes.first(where: { $0.status.phase == .completed }) {
            // The source stays frozen on purpose, so that no client writes to it by mistake.
            name = "the \(migration.spec.reverses == nil ? "cut-over" : "rollback") of \(migration.moveName)"
            explained = [.frozenByMigration]
        } else if let migration = migrations.first(where: {
            $0.keepsFrozen(afterRollback: cluster.metadata.name, in: cluster.metadata.namespace)
        }) {
            name = "the rollback of \(migration.metadata.name)"
            explained = [.frozenByMigration]
        } else {
            return nil
        }
    }

    private static func name(of type: ClusterOperation.Kind) -> String {
        switch type {
        case .restart: "the requested restart"
        case .moveLeader: "the requested change of the leader"
        case .defragment: "the requested defragmentation"
        case .removeMember: "the requested removal of a member"
        case .compact: "the requested compaction"
        case .disarm, .survey, .recover: "the requested recovery"
        }
    }

    /// A repair is no declared work: its cause is a problem.
    private static func name(of cause: ClusterAction.Cause) -> String? {
        switch cause {
        case .size: "the change of the size"
        case .version: "the upgrade"
        case .settings: "the change of settings"
        case .certificates: "the change of certificates"
        case .maintenance: "maintenance"
        case .operation: "the requested operation"
        case .placement: "the move to other machines"
        case .hibernation: "hibernation"
        case .repair, .space: nil
        }
    }
}
