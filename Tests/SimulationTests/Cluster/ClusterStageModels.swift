import Model

@testable import Plans

// The stages that observe a cluster, and those that need only its record.

extension SettingsStage: ModelledStage {}

extension StatusStage: ModelledStage {}

extension ReportStage: ModelledStage {}

extension EvidenceStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> Facts {
        let evidence = controller.clusters.observer(of: cluster).evidence(of: cluster)
        guard evidence != .running, cluster.spec.provider == .local else { return Facts(evidence) }
        return Facts(evidence, processes: controller.members.views(of: cluster))
    }
}

extension PlacementStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> Facts {
        Facts(controller.members.placement(for: cluster), migrations: controller.store.migrations.all)
    }
}
