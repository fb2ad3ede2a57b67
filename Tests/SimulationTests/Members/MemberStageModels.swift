import Model

@testable import Plans

// The stages that start and stop all members of a cluster.

extension ModelledStage where Effect == MemberEffect {
    static func perform(
        _ effect: MemberEffect, for cluster: EtcdCluster, noting _: inout Facts, _ controller: ControllerModel
    ) throws {
        try controller.members.performInPass(effect, for: cluster)
    }
}

extension ModelledStage where Effect == ShutdownEffect {
    static func perform(
        _ effect: ShutdownEffect, for cluster: EtcdCluster, noting _: inout Facts, _ controller: ControllerModel
    ) throws {
        switch effect {
        case .members(let effect): try controller.members.performInPass(effect, for: cluster)
        case .cancelJobs:
            controller.clusters.changes[cluster].cancelAll()
            controller.clusters.restores[cluster].cancelAll()
        case .endChangeLog: controller.backups.logs.end(of: cluster)
        case .keepUsers: break
        case .forgetCertificates: controller.certificates.forget(cluster)
        }
    }
}

extension RunStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> Facts {
        guard !cluster.spec.paused, cluster.hostedMembers.contains(where: { $0.isJoining && $0.mayRun }) else {
            return Facts(peers: [])
        }
        let listing = controller.clusters.observer(of: cluster).listing(of: cluster)
        let list = (listing.members + listing.learners).map { (id: $0.id == 0 ? nil : $0.id, peerURLs: [$0.peerURL]) }
        return Facts(peers: cluster.peers(in: list))
    }

    static func perform(
        _ effect: Effect, for cluster: EtcdCluster, noting _: inout Facts, _ controller: ControllerModel
    ) throws {
        switch effect {
        // No other process listens on a planned port.
        case .replan: break
        case .members(let effect): try controller.members.performInPass(effect, for: cluster)
        }
    }

    static func isRoutine(_: Effect) -> Bool { true }
}

extension DeletionStage: ModelledStage {}

extension DisposalStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> Facts {
        let hasJobs = !controller.clusters.changes[cluster].isEmpty || !controller.clusters.restores[cluster].isEmpty
        return Facts(hasJobs: hasJobs, silentHosts: controller.world.silentHosts)
    }
}

extension ReleaseStage: ModelledStage {}

extension ReservationStage: ModelledStage {}

extension RestStage: ModelledStage {}

extension StopStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> [String] {
        controller.world.silentHosts
    }
}

extension HibernationStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> EtcdBackup? {
        cluster.status.hibernation.flatMap { controller.store.backups[$0.backup] }
    }

    static func perform(
        _ effect: Effect, for _: EtcdCluster, noting _: inout EtcdBackup?, _ controller: ControllerModel
    ) {
        switch effect {
        case .backUp(let backup): controller.store.backups.create(backup)
        }
    }
}
