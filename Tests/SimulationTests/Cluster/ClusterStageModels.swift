import Model

@testable import Plans

// The stages that observe a cluster, and those that need only its record.

extension SettingsStage: ModelledStage {}

extension StatusStage: ModelledStage {}

extension ReportStage: ModelledStage {}

extension EvidenceStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> Facts { nil }

    static func perform(_: Effect, for cluster: EtcdCluster, noting seen: inout Facts, _ controller: ControllerModel) {
        let evidence = controller.clusters.observer(of: cluster).evidence(of: cluster)
        let hasProcesses = evidence != .running && cluster.spec.provider == .local
        seen = Seen(evidence, processes: hasProcesses ? controller.members.views(of: cluster) : [:])
        let isQuiet = controller.probes.confirm(cluster)
        seen?.isQuiet = isQuiet
        // No modelled job follows a log into its copy.
        seen?.showsLog = isQuiet && cluster.backupCopies.isEmpty
    }

    static func isRoutine(_: Effect) -> Bool { true }
}

extension PlacementStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> Facts {
        Facts(controller.members.placement(for: cluster), migrations: controller.store.migrations.all)
    }
}
