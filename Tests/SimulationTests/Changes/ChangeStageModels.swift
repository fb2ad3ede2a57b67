import Model

@testable import Plans

extension ModelledStage where Effect == ChangeEffect {
    static func perform(
        _ effect: ChangeEffect, for cluster: EtcdCluster, noting _: inout Facts, _ controller: ControllerModel
    ) throws {
        try ChangeModel(controller).perform(effect, for: cluster)
    }
}

extension OperationStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> [EtcdBackup] {
        controller.store.backups.all
    }
}

extension ActionStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, _ controller: ControllerModel) -> Facts {
        (controller.clusters.changes[cluster].peek(ChangeModel.change), pass.now)
    }
}

extension DecisionStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> DecisionFacts {
        var upgrade = UpgradeEvidence(watch: .seconds(3))
        if cluster.status.rollout != nil, cluster.status.rollout?.completionTime == nil {
            let check = controller.clusters.changes[cluster].peek(ChangeModel.check)
            if case .succeeded(let result) = check { upgrade.check = result.check }
            upgrade.backups = controller.store.backups(of: cluster)
        }
        var facts = DecisionFacts(
            installed: World.installed, upgrade: upgrade, oldClients: controller.oldClients.verdict(on: cluster),
            placement: controller.members.placement(for: cluster))
        facts.rollouts = controller.store.rollouts.all
        return facts
    }
}

extension ChangeStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> ChangeFacts {
        var facts = ChangeFacts()
        facts.areUsersChanging = controller.users.isWorking(on: cluster)
        facts.backups = controller.store.backups.all
        facts.migrations = controller.store.migrations.all
        return facts
    }

    static func perform(
        _ effect: Effect, for cluster: EtcdCluster, noting facts: inout ChangeFacts, _ controller: ControllerModel
    ) throws {
        switch effect {
        case .planMember: facts.newMember = try controller.members.planMember(of: cluster, for: .size)
        case .planLearner: facts.newMember = try controller.members.planLearner(of: cluster)
        case .change(let effect): try ChangeModel(controller).perform(effect, for: cluster)
        }
    }
}
