import Model

@testable import Plans

extension ClearingStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> ClearingFacts {
        ClearingFacts(migrations: controller.store.migrations.all)
    }

    static func perform(
        _ effect: ClearingEffect, for cluster: EtcdCluster, noting facts: inout ClearingFacts,
        _ controller: ControllerModel
    ) throws {
        switch effect {
        case .findSource(let name): facts.source = controller.store.clusters[name]
        case .endJobs:
            controller.clusters.changes[cluster].cancelAll()
            controller.clusters.restores[cluster].cancelAll()
            controller.backups.logs.end(of: cluster)
            facts.areJobsGone = true
        case .members(let effect): try controller.members.performInPass(effect, for: cluster)
        case .readRevision:
            let homes = cluster.plannedMembers.compactMap { controller.world.home(of: $0, in: cluster) }
            guard homes.allSatisfy(\.host.answers) else { throw ModelError("a host does not answer") }
            facts.storedRevision = homes.compactMap { $0.data?.state.keys.revision }.max()
        case .forgetMigration: controller.store.clusters.edit(cluster.metadata.name) { $0.forgetMigration() }
        case .forgetMembers:
            controller.certificates.forget(cluster)
            OwnedSecrets(of: cluster, in: controller.store).remove(cluster.usersSecret)
            controller.clusters.observer(of: cluster).forgetMembers()
        }
    }

    static func isRoutine(_ effect: ClearingEffect) -> Bool {
        if case .findSource = effect { true } else { effect == .members(.reserve) }
    }
}

/// The modelled storages have no marks, so each order has been carried out at once.
extension RetirementMarkStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> Facts { .succeeded(()) }

    static func perform(_: Order, for _: EtcdCluster, noting _: inout Facts, _: ControllerModel) {}
}
