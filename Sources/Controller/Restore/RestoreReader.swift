import Archive
import ControllerRuntime
import Members
import Model
import Plans
import Store

/// Reads the facts for which `RestoreStep` asks.
struct RestoreReader: Sendable {
    let local: LocalProvider
    let sources: RestoreSources
    let jobs: JobBoard<RestoreProgress, RestoreResult>

    func answer(_ question: RestoreQuestion, of cluster: EtcdCluster, in facts: inout RestoreFacts) async throws {
        switch question {
        case .migration(let name):
            facts.migration = try await sources.store.find(
                EtcdMigration.self, named: name, in: cluster.metadata.namespace)
        case .receivedBytes: facts.receivedBytes = try await local.staging.receivedBytes(of: cluster)
        case .processes: facts.processes = Array(try await local.processes.views(of: cluster).values)
        case .job(let name):
            facts.job = await jobs.collect(name, for: cluster)
            if case .failed(let error) = facts.job { facts.job = .failed(RestoreFailure(error)) }
        }
    }

    /// Notes the backup of a cluster once a job has found it, and checks that the hosts can restore it.
    func choose(for cluster: EtcdCluster, noting facts: inout RestoreFacts) async throws {
        guard cluster.spec.restore?.snapshot == nil else {
            return try await local.staging.requireRestoreTool(for: cluster)
        }
        guard let look = try await sources.firstLook(for: cluster) else {
            facts.isLooking = true
            return
        }
        try await local.staging.requireRoom(
            for: cluster, backupSize: Int(look.choice.backup.file.size),
            isReplayed: cluster.spec.restore?.isRewritten ?? false)
        facts.backup = look.chosen
    }
}
