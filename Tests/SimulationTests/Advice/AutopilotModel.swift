import Inspectors
import Model

@testable import Plans

/// What `AutopilotReader` reads.
final class AutopilotModel {
    /// Adds the recorded history of a cluster; a scenario that sets nothing has none.
    var addTrends: (inout AdviceEvidence) -> Void = { _ in }
    private unowned let controller: ControllerModel

    init(_ controller: ControllerModel) { self.controller = controller }

    fileprivate func facts(of cluster: EtcdCluster, in pass: ClusterPass) -> AutopilotFacts? {
        guard let mode = cluster.spec.autopilot?.mode else { return nil }
        var facts = AutopilotFacts(of: cluster, at: pass.now)
        guard mode != .off else { return facts }
        addTrends(&facts.evidence)
        guard mode == .apply else { return facts }
        facts.hosts = controller.members.placement(for: cluster).hosts
        facts.rollouts = controller.store.rollouts.all
        return facts
    }
}

extension AutopilotStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, _ controller: ControllerModel) -> AutopilotFacts? {
        controller.autopilot.facts(of: cluster, in: pass)
    }
}
