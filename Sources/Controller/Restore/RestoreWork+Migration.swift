import Archive
import ControllerRuntime
import Etcd
import Members
import Model
import Nodes
import Observers
import Plans
import Store

extension RestoreWork {
    /// Copies a snapshot of the source to the directory from which the members are created.
    func seed(_ report: @escaping Report) async throws -> RestoreResult {
        let migration = try await migration()
        let source = try await services.store.get(
            EtcdCluster.self, named: migration.spec.sourceRef.name, in: cluster.metadata.namespace)
        let origin = try await services.origins.find(for: source, incarnation: source.status.incarnation)
        let id = String(origin.description.clusterID, radix: 16)
        guard id == migration.status.sourceClusterID else {
            throw RestoreFailure(
                "SourceReplaced",
                "EtcdCluster \"\(source.metadata.name)\" now belongs to cluster \(id), not "
                    + "\(migration.status.sourceClusterID)",
                .again)
        }
        let subject = "the snapshot of \(origin.description.memberName) of \(source.displayName)"
        let staged = try await services.local.staging.stage(
            .member(
                origin.client.endpoint, origin.credentials, etcdVersion: origin.description.etcdVersion,
                subject: subject), for: cluster
        ) { received, expected in
            report(
                Double(received) / Double(max(1, expected)),
                received >= expected ? "verifying the snapshot" : "taking a snapshot of the source")
        }
        guard let result = staged.figures else { return RestoreResult() }
        try await services.local.staging.requireRoom(for: cluster, backupSize: Int(result.size), isReplayed: false)
        // Changes before the start of the recording must be in the snapshot; otherwise they would be missing in both.
        guard let after = migration.status.recordedAfter, result.content.revision >= after else {
            throw RestoreFailure(
                "SnapshotTooOld",
                "\(origin.description.memberName) is at revision \(result.content.revision), but changes are recorded "
                    + "only after revision \(migration.status.recordedAfter ?? 0)",
                .again)
        }
        warnOfLargeValues(result, migration)
        return RestoreResult(seed: DataFigures(result, etcdVersion: origin.description.etcdVersion))
    }

    /// Warns if the source holds a value that the destination would refuse in a request of a client.
    private func warnOfLargeValues(_ snapshot: SnapshotFigures, _ migration: EtcdMigration) {
        // etcd's default (`DefaultMaxRequestBytes`).
        let limit = cluster.spec.args["max-request-bytes"].flatMap { Int($0) } ?? 3 << 19
        guard snapshot.largestRecord > limit else { return }
        services.events.warning(
            migration, "ValuesTooLarge",
            "the source holds a value of \(ByteCount(Int64(snapshot.largestRecord)).rounded), but the destination accepts "
                + "requests up to \(ByteCount(Int64(limit)).rounded); create the migration again with max-request-bytes "
                + "in spec.destination.args")
    }

    /// Restarts the members with their own flags and final addresses, and waits until all of them serve.
    ///
    /// A failover needs only a quorum: a machine of the destination may be lost together with the source.
    func open(_ report: @escaping Report) async throws -> RestoreResult {
        report(0, "restarting the members at their final addresses")
        let isFailover = try await isFailover()
        let views = try await services.local.processes.views(of: cluster)
        // Until all members serve again, the destination falls behind. What a killed member lacks is replayed.
        if views.values.contains(where: { $0.pid != nil }) {
            if isFailover, views.values.contains(where: \.isUnknown) {
                try await services.local.executor.perform(.stopReachable, for: cluster)
            } else {
                try await services.local.executor.perform(.stop(grace: .milliseconds(200)), for: cluster)
            }
        }
        let target = try await services.access.target(for: cluster)
        let name = "\(cluster.displayName) (opening)"
        defer { services.members.forget(name) }
        let health = try await waitUntilServing(target, named: name, isFailover: isFailover, report) {
            try await services.local.executor.perform(.run(), for: cluster)
        }
        return RestoreResult(clusterID: health.members.compactMap { $0.status.answer?.answer.clusterID }.first)
    }

    /// Whether the cluster replaces a lost source.
    func isFailover() async throws -> Bool {
        // The migration may be deleted while the revision is raised.
        guard cluster.spec.restore?.migrationRef != nil, !cluster.isRaised(restore) else { return false }
        return try await migration().spec.goal == .failedOver
    }

    private func migration() async throws -> EtcdMigration {
        try await services.store.get(
            EtcdMigration.self, named: cluster.spec.restore?.migrationRef?.name ?? "", in: cluster.metadata.namespace)
    }
}
