import Model

@testable import Plans

/// No simulated cluster encrypts its backups, so the stage must stay idle; `StorageSealerTests` interrupts the real one.
extension SealingStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> Facts { .absent }

    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting _: inout Facts, _: ControllerModel) throws {
        throw ModelError("\(cluster.metadata.name) has no encryption, but its sealing got the effect \(effect)")
    }
}
