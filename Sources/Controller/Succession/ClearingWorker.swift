import ControllerRuntime
import Members
import Model
import Plans
import Store

extension ClearingStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async -> ClearingFacts {
        guard concerns(cluster) else { return ClearingFacts(migrations: nil) }
        // A migration that cannot be read must not stop the pass.
        return ClearingFacts(
            migrations: try? await parts.store.list(EtcdMigration.self, in: cluster.metadata.namespace))
    }

    static func perform(
        _ effect: ClearingEffect, for cluster: EtcdCluster, noting facts: inout ClearingFacts, with parts: ClusterParts
    ) async throws {
        let metadata: ObjectMeta = cluster.metadata
        switch effect {
        case .findSource(let name):
            facts.source = try await parts.store.find(EtcdCluster.self, named: name, in: metadata.namespace)
        case .endJobs:
            try await ShutdownEffect.cancelJobs.perform(for: cluster, with: parts)
            await parts.endBackupWork(metadata.uid)
            let jobs: [String] =
                await parts.restores.jobs(of: cluster) + parts.looks.jobs(of: cluster) + parts.changes.jobs(of: cluster)
            facts.areJobsGone = jobs.isEmpty
        case .members(let effect): try await effect.perform(for: cluster, with: parts)
        case .readRevision:
            for member in cluster.plannedMembers {
                let revision: Int64 = try await parts.local.remains.survey(member, of: cluster).revision
                facts.storedRevision = max(facts.storedRevision ?? revision, revision)
            }
        case .forgetMigration:
            var record: EtcdCluster = try await parts.store.get(
                EtcdCluster.self, named: metadata.name, in: metadata.namespace)
            record.forgetMigration()
            _ = try await parts.store.update(record)
        case .forgetMembers:
            try await ShutdownEffect.forgetCertificates.perform(for: cluster, with: parts)
            try await OwnedSecrets(store: parts.store, cluster: cluster).remove(cluster.usersSecret)
            parts.observer.forget(cluster.displayName)
        }
    }
}
