import ControllerRuntime
import Etcd
import Members
import Model
import Nodes
import Observers
import Plans

/// Raises the revision of a standby after a failover, where ``RevisionRaise`` asks for it.
///
/// A running etcd cannot skip revisions. So the members return to private addresses, and the restore goes through its
/// phases once more, from a snapshot of the standby itself. The former data is quarantined.
struct FailoverRaise {
    private static let job: String = "failover-raise"
    /// How long a member may take to stop: all of them stop, so a handover of the leadership would only delay clients.
    private static let grace: Duration = .milliseconds(200)

    let services: ControllerServices

    /// Decides about the raise, and begins it.
    ///
    /// - Returns: When the next step is due; nil if the cluster serves with the revision that it has.
    func begin(
        _ restore: inout ClusterRestoreStatus, _ cluster: EtcdCluster, after migration: EtcdMigration
    ) async throws -> Outcome? {
        guard migration.status.hasFailedOver, migration.spec.failoverRevisionBump != 0 else { return nil }
        guard let result = await services.restores.takeResult(of: Self.job, for: cluster) else {
            await services.restores.start(Self.job, for: cluster) { [services] _ in
                let ends = services.migrationEnds
                let isKubernetes = try await ends.destination(of: migration).endpoints.perform {
                    (client) async throws(EtcdError) in
                    try await KubernetesKeys.areIn(client, timeout: .seconds(10))
                }
                return RestoreResult(isKubernetes: isKubernetes)
            }
            return .again(after: .milliseconds(100), because: "the members are asked for keys of Kubernetes")
        }
        // Data that cannot be asked may be that of Kubernetes.
        let isKubernetes = (try? result.get().isKubernetes) ?? true
        guard let amount = Self.rule(for: migration, isKubernetes: isKubernetes).amount else { return nil }
        // A member that returned later would bring the former revisions back, and a failover must not wait for it.
        guard try await !services.local.processes.views(of: cluster).values.contains(where: \.isUnknown) else {
            warn(cluster, "a machine of the cluster does not answer")
            return nil
        }
        try await services.local.executor.perform(.stop(grace: Self.grace), for: cluster)
        restore.fence = try await services.local.planner.planFence(of: cluster)
        (restore.phase, restore.isOpen, restore.revisionBump, restore.failures) = (.fetching, false, amount, 0)
        restore.message = "raising the revision by \(amount), so that clients read everything again"
        services.events.normal(cluster, "RaisingRevision", restore.message)
        return .again(after: .zero, because: "the phase is stored before its work starts")
    }

    /// Gives up a raise that fails while the former data is still in place, because the clients wait for the cluster.
    ///
    /// - Returns: Whether the cluster serves with the revision that it has.
    func abandon(_ restore: inout ClusterRestoreStatus, _ cluster: EtcdCluster) async throws -> Bool {
        guard restore.phase == .fetching, restore.failures >= 2, await services.restores.forget(cluster) else {
            return false
        }
        try await services.local.executor.perform(.stopReachable, for: cluster)
        warn(cluster, restore.message)
        (restore.revisionBump, restore.isOpen) = (nil, true)
        return true
    }

    private func warn(_ cluster: EtcdCluster, _ why: String) {
        services.events.warning(
            cluster, "RevisionNotRaised",
            "the revision is not raised (\(why)); restart all clients that watch, such as kube-apiserver and its "
                + "controllers")
    }

    /// The situation of a destination after a failover: the source may have served more than it was seen to have.
    static func rule(for migration: EtcdMigration, isKubernetes: Bool) -> RevisionRaise {
        RevisionRaise(
            mayBeBehind: true, keepsEndpoints: false,
            isKubernetes: isKubernetes || migration.spec.verification.kubernetesPrefix != nil,
            knownGap: (migration.status.sourceRevision ?? 0) - (migration.status.applied ?? 0),
            wish: migration.spec.failoverRevisionBump)
    }

    /// Stages a snapshot of the members, which run at private addresses meanwhile, with a higher revision.
    func snapshot(_ work: RestoreWork, _ report: @escaping RestoreWork.Report) async throws -> RestoreResult {
        let (cluster, bump) = (work.cluster, work.restore.revisionBump ?? 0)
        let (health, target) = try await work.serveFenced(report)
        let newest = health.members.max {
            $0.status.answer?.answer.revision ?? 0 < $1.status.answer?.answer.revision ?? 0
        }
        guard let newest, let version = newest.status.answer?.answer.version else {
            throw RestoreFailure("MembersDoNotServe", "no member reports its revision", .again)
        }
        report(0.8, "raising the revision by \(bump)")
        let client = try services.members.client(for: newest.endpoint, of: target)
        let own = try await services.local.staging.stage(
            .member(
                client.endpoint, target.credentials, etcdVersion: version, subject: "the snapshot of \(newest.name)"),
            for: cluster)
        let raised = try await services.local.staging.raiseStaged(of: cluster, by: bump, etcdVersion: version)
        try await services.local.executor.perform(.stop(grace: Self.grace), for: cluster)
        return RestoreResult(
            seed: DataFigures(own.figures, etcdVersion: version), replayed: DataFigures(raised), revisionBump: bump)
    }
}
