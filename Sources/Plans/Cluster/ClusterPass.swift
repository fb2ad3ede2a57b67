package import Model

/// Where one pass over a cluster is, and what its stages leave for later ones; nothing of it outlives the pass.
package struct ClusterPass {
    /// The present stage; nil before the first one.
    package private(set) var stage: ClusterStage?
    /// The observation, the processes, the inspections and the obstacle, as far as they are known.
    package var observed: ClusterStatusBuilder
    /// What ``ClusterPlan`` has decided.
    package var decision: ClusterPlan.Decision = .done
    /// The turn that the budget of disruption must grant before the decision is carried out.
    package var request: ClusterDisruption?
    /// What that budget means for the decision.
    var disruption: DisruptionPlan?
    /// When the next step of a trial restore is due.
    package var nextDrill: Timestamp?
    /// When the next backup is due.
    package var nextBackup: Timestamp?
    /// When the next step of a change to the members is due; nil if they match the spec.
    package var nextChange: Duration?
    /// Whether the next step for the users follows at once.
    package var hasNextStep: Bool = false
    /// The planned restart or defragmentation that explains a missing member.
    var work: PlannedWork?
    /// The hosts that did not answer when the disposal began.
    var silentHosts: [String] = []
    /// The record when the present stage began, if an error of this stage takes its changes back.
    private(set) var stageRecord: EtcdCluster?
    /// The phase when the pass began.
    let formerPhase: ClusterPhase
    private let declaredTLS: ClusterTLS?
    /// Quota, memory and CPU in the stored spec.
    let declaredSizes: AutopilotSettings
    /// The values of the autopilot that replace them in this pass.
    private let appliedSizes: AutopilotSettings
    private var stages: [ClusterStage] = []

    /// Begins a pass.
    ///
    /// Only the pass sees the TLS that other hosts need, the values of the autopilot, and the phase `Standby`;
    /// ``end(_:)`` gives the record its own back.
    package init(over cluster: inout EtcdCluster, at now: Timestamp) {
        cluster.status.phase = cluster.actualPhase
        (formerPhase, declaredTLS) = (cluster.status.phase, cluster.spec.tls)
        (declaredSizes, appliedSizes) = (AutopilotSettings(of: cluster.spec), cluster.autopilotSettings)
        if cluster.spec.autopilot != nil { cluster.spec = cluster.appliedSpec }
        if cluster.metadata.deletionTimestamp == nil { cluster.spec.tls = cluster.appliedTLS }
        observed = ClusterStatusBuilder(now: now)
    }

    /// When the pass began; all its steps use this time.
    package var now: Timestamp { observed.now }

    /// Moves to the next stage of the mode that the cluster has now; nil after the last one.
    package mutating func next(for cluster: EtcdCluster) -> ClusterStage? {
        // What later stages change, such as a hibernation that begins, must be stored before it has an effect.
        if stage ?? .restore <= .restore { stages = ClusterMode(of: cluster).stages(for: cluster.spec.provider) }
        guard let next = stages.first(where: { next in stage.map { next > $0 } ?? true }) else { return nil }
        stage = next
        // The status must not name a backup that was not created.
        stageRecord = next == .change || next == .hibernation ? cluster : nil
        return stage
    }

    /// Leaves out all stages up to this one.
    mutating func skip(through last: ClusterStage) { stage = last }

    /// Ends the pass, however far it came.
    package func end(_ cluster: inout EtcdCluster) {
        cluster.spec.tls = declaredTLS
        cluster.status.phase = cluster.storedPhase
        // Only these modes have planned work.
        if cluster.status.disruption != nil, ![.serving, .following].contains(ClusterMode(of: cluster)) {
            cluster.status.disruption = nil
        }
        if appliedSizes.quota != nil { cluster.spec.storage.quota = declaredSizes.quota }
        if appliedSizes.memory != nil { cluster.spec.resources?.memory = declaredSizes.memory }
        if appliedSizes.cpu != nil { cluster.spec.resources?.cpu = declaredSizes.cpu }
    }
}
