import Members
import Model
import Plans
import Store

extension ReservationStage: WorkedStage {}

extension RestStage: WorkedStage {}

extension StopStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) -> Facts {
        parts.local.hosts.silentHosts(for: cluster)
    }
}

extension HibernationStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async throws -> Facts {
        guard let name = cluster.status.hibernation?.backup, !name.isEmpty else { return nil }
        return try await parts.store.find(EtcdBackup.self, named: name, in: cluster.metadata.namespace)
    }

    static func perform(_ effect: Effect, for _: EtcdCluster, noting _: inout Facts, with parts: ClusterParts)
        async throws
    {
        switch effect {
        case .backUp(let backup): try await parts.store.request(backup)
        }
    }
}
