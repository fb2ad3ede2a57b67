import Model

@testable import Plans

extension OwnedInspectionStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> Facts {
        var found: Facts = [:]
        for type in InspectionType.allCases {
            found[type] = controller.store.inspections[EtcdCluster.inspectionName(type, of: cluster.metadata.name)]
        }
        return found
    }

    static func perform(_ effect: Effect, for _: EtcdCluster, noting _: inout Facts, _ controller: ControllerModel) {
        let inspections = controller.store.inspections
        switch effect {
        case .apply(let wanted):
            if inspections.create(wanted) == nil { inspections.edit(wanted.metadata.name) { $0.spec = wanted.spec } }
        case .delete(let inspection): inspections.delete(inspection.metadata.name)
        }
    }
}
