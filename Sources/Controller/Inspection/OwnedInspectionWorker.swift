import Model
import Plans
import Store

extension OwnedInspectionStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async throws -> Facts {
        var found: [InspectionType: EtcdInspection] = [:]
        for type in InspectionType.allCases {
            let name = EtcdCluster.inspectionName(type, of: cluster.metadata.name)
            found[type] = try await parts.store.find(EtcdInspection.self, named: name, in: cluster.metadata.namespace)
        }
        return found
    }

    static func perform(_ effect: Effect, for _: EtcdCluster, noting _: inout Facts, with parts: ClusterParts)
        async throws
    {
        switch effect {
        case .apply(let inspection): _ = try await parts.store.apply(inspection.document, kind: EtcdInspection.kind)
        case .delete(let inspection): try await parts.store.delete(inspection)
        }
    }
}
