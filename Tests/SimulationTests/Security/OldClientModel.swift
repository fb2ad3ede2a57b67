import Model

@testable import Plans

/// The counts of the clients that connect in the old way, like `OldClientBoard`.
final class OldClientModel {
    private unowned let controller: ControllerModel
    /// By the uid of the cluster.
    fileprivate var counts: [String: OldClientCount] = [:]

    init(_ controller: ControllerModel) {
        self.controller = controller
        controller.onKill { [unowned self] in counts = [:] }
    }

    func verdict(on cluster: EtcdCluster) -> OldClients {
        OldClientCount.verdict(on: cluster, by: counts[cluster.metadata.uid], at: controller.life.now)
    }

    fileprivate func count(at cluster: EtcdCluster) {
        let (world, uid) = (controller.world, cluster.metadata.uid)
        let isConnected = world.oldClients[cluster.metadata.name].map {
            ($0.certificate == nil) != (cluster.spec.tls == nil)
        }
        var found: [String: Int?] = [:]
        for member in cluster.membersWithOldClients {
            let answers = world.listener(at: member.endpoint)?.answers ?? false
            found.updateValue(answers ? (isConnected == true ? 1 : 0) : nil, forKey: member.name)
        }
        counts[uid] = OldClientCount(found, after: counts[uid], at: world.life.now)
        world.life.count(isConnected == true ? "old clients are counted" : "no old client is counted")
    }
}

extension OldClientStage: ModelledStage {
    private static let job = "old clients"

    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, _ controller: ControllerModel) -> Bool {
        controller.oldClients.counts[cluster.metadata.uid]?.isOld(at: pass.now) ?? true
    }

    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting _: inout Bool, _ controller: ControllerModel)
    {
        switch effect {
        case .collect: _ = controller.clusters.changes[cluster].collect(job)
        case .forget: controller.oldClients.counts[cluster.metadata.uid] = nil
        case .count:
            controller.clusters.changes[cluster].start(job) { [unowned controller] in
                controller.oldClients.count(at: cluster)
                return ChangeResult()
            }
        }
    }

    static func isRoutine(_ effect: Effect) -> Bool { effect != .count }
}
