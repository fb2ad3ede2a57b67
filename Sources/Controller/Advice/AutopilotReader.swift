import Inspectors
import Members
import Model
import Plans
import Store

/// Gathers the facts for the autopilot of a cluster; a pass in which nothing should change reads only some minutes.
struct AutopilotReader: Sendable {
    let store: RecordStore
    let hosts: HostBoard
    let trends: @Sendable (EtcdCluster, TrendQuery, _ isOwn: Bool) async -> ClusterTrends

    /// The facts; nil for a cluster without `spec.autopilot`.
    func facts(of cluster: EtcdCluster, in pass: ClusterPass) async throws -> AutopilotFacts? {
        guard let mode = cluster.spec.autopilot?.mode else { return nil }
        var facts = AutopilotFacts(of: cluster, at: pass.now)
        guard mode != .off else { return facts }
        // Only a review waits for what other controllers have recorded.
        facts.evidence.minutes = await trends(cluster, AdviceEvidence.minuteQuery, !facts.isReview)
        if facts.isReview {
            facts.evidence.hours = await trends(cluster, AdviceEvidence.hourQuery, false)
            facts.evidence.checkup = pass.observed.inspections.first { $0.spec.type == .checkup }?.status
        }
        guard mode == .apply else { return facts }
        facts.hosts = hosts.placement(for: cluster, at: pass.now).hosts
        if facts.isReview { facts.rollouts = try await store.readable(EtcdRollout.self).objects }
        return facts
    }
}

extension AutopilotStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) async throws -> Facts {
        try await parts.autopilot.facts(of: cluster, in: pass)
    }
}
