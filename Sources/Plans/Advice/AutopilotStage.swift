package import Model

/// Renews the advice, and decides on quota, memory and CPU.
package enum AutopilotStage: ClusterStage {
    /// Nil without `spec.autopilot`.
    package typealias Facts = AutopilotFacts?

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        AutopilotStep.take(&step, facts, declared: pass.declaredSizes)
        return step
    }
}
