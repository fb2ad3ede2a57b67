import Model

@testable import Plans

/// The turn of trial restores, of which one runs at a time.
final class DrillModel {
    /// The uids of the clusters that hold it; a new controller may find more than one.
    fileprivate(set) var turns: Set<String> = []

    init(_ controller: ControllerModel) { controller.onKill { [unowned self] in turns = [] } }
}

extension DrillStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> DrillFacts { DrillFacts() }

    static func perform(
        _ effect: DrillEffect, for cluster: EtcdCluster, noting facts: inout DrillFacts, _ controller: ControllerModel
    ) {
        let (store, drills, uid) = (controller.store, controller.drills, cluster.metadata.uid)
        switch effect {
        case .readBackups: facts.backups = store.backups(of: cluster)
        case .readCopy(let name): facts.copy = store.clusters[name]
        case .readBackup(let name): facts.backup = store.backups[name]
        case .readInspections:
            facts.inspections = store.inspections.all.filter { $0.spec.clusterRef.name == cluster.metadata.name }
        case .readVersions: facts.installed = World.versions
        case .readDrills: facts.drills = store.clusters.all.filter(\.isDrill)
        case .takeTurn:
            if drills.turns.isEmpty { drills.turns = [uid] }
            facts.hasTurn = drills.turns.contains(uid)
        case .keepTurn: drills.turns.insert(uid)
        case .releaseTurn: drills.turns.remove(uid)
        case .create(let copy):
            let isAlone = !store.clusters.all.contains { $0.isDrill && $0.metadata.ownerReferences.first?.uid == uid }
            controller.life.require(isAlone, .oneAtATime, "two trial restores have a cluster")
            if store.clusters.create(copy) != nil { facts.creationTime = controller.life.now }
        case .delete(let copy): store.clusters.delete(copy.metadata.name)
        }
    }
}
