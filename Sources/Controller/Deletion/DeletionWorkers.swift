import ControllerRuntime
import Members
import Model
import Plans

extension DeletionStage: WorkedStage {}

extension DisposalStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async -> Facts {
        let jobs: [String] =
            await parts.restores.jobs(of: cluster) + parts.looks.jobs(of: cluster) + parts.changes.jobs(of: cluster)
        return Facts(hasJobs: !jobs.isEmpty, silentHosts: parts.local.hosts.silentHosts(for: cluster))
    }
}

extension ReleaseStage: WorkedStage {}
