import Inspectors
package import Model

/// The probes of a healthy cluster since the last pass of its health inspection, while they find nothing new.
///
/// Such a probe needs no pass. Readers of the records get the times and figures that the passes would have written.
/// Only `HealthInspector` judges a probe, here as in the passes.
package struct QuietHealth: Sendable {
    package let interval: Duration
    package let timeout: Duration
    private let inspector: HealthInspector
    private var newest: HealthObservation
    /// The runs of the newest entry in the inspection's history, with these probes.
    private var runs: Int64

    /// Begins after a pass; nil unless the cluster's own health inspection has found it healthy and at rest.
    package init?(_ inspection: EtcdInspection, of cluster: EtcdCluster, seen: HealthObservation) {
        guard Self.mayBegin(after: inspection), let interval = inspection.spec.interval,
            let timeout = inspection.spec.timeout, interval == cluster.lookInterval,
            inspection.metadata.ownerReferences.contains(where: { $0.uid == cluster.metadata.uid }),
            cluster.metadata.annotations[ObjectMeta.heldKey] == nil,
            [.imported, .serving].contains(ClusterMode(of: cluster)),
            cluster.status.inspections.contains(where: { $0.type == .health && $0.verdict == .healthy }),
            cluster.status.phase == .running, cluster.status.conditions[.slow] == nil,
            cluster.status.observedGeneration == cluster.metadata.generation, cluster.status.action == nil,
            cluster.status.learners.isEmpty, cluster.status.conditions[.progressing]?.status != .true,
            !seen.members.contains(where: \.isLearner)
        else { return nil }
        self.interval = interval
        self.timeout = timeout
        inspector = HealthInspector(for: inspection, of: cluster)
        newest = seen
        runs = inspection.status.history.first?.runs ?? 0
        // The probe can be newer than the last passes.
        guard refreshed(inspection) != nil, refreshed(cluster) != nil else { return nil }
    }

    /// Whether the inspection allows it, which needs no further record.
    package static func mayBegin(after inspection: EtcdInspection) -> Bool {
        inspection.spec.type == .health && inspection.status.verdict == .healthy && inspection.status.findings.isEmpty
            && !inspection.spec.suspend && !InspectionStep.isRequested(inspection)
            && inspection.status.observedGeneration == inspection.metadata.generation
            && inspection.metadata.name == EtcdCluster.inspectionName(.health, of: inspection.spec.clusterRef.name)
    }

    /// Takes a further probe; returns false if it has news, which passes must judge.
    package mutating func take(_ seen: HealthObservation) -> Bool {
        guard inspector.findsNothingNew(in: seen, after: newest) else { return false }
        (newest, runs) = (seen, runs + 1)
        return true
    }

    /// The inspection after all these probes, unless it waits for a pass.
    package func shown(in inspection: EtcdInspection) -> EtcdInspection { refreshed(inspection) ?? inspection }

    /// The cluster with the figures of the newest probe, unless a pass has seen a later one.
    package func shown(in cluster: EtcdCluster) -> EtcdCluster { refreshed(cluster) ?? cluster }

    /// Nil if only a pass may make the change, because it must be stored.
    private func refreshed(_ inspection: EtcdInspection) -> EtcdInspection? {
        guard Self.mayBegin(after: inspection) else { return nil }
        var facts: InspectionStep.Facts = InspectionStep.Facts(jobs: [:])
        facts.run = InspectionRun(
            .health(newest), of: inspector.cluster, began: newest.startedAt ?? newest.takenAt,
            news: MemberNews(doubt: nil))
        var shown: EtcdInspection = inspection
        shown.status = InspectionStep.step(inspection, facts, now: newest.takenAt).record.status
        if !shown.status.history.isEmpty { shown.status.history[0].runs = runs }
        return Self.mayBegin(after: shown) ? shown : nil
    }

    private func refreshed(_ cluster: EtcdCluster) -> EtcdCluster? {
        let time: Timestamp = newest.takenAt.wholeSeconds
        guard cluster.status.observedTime ?? time <= time else { return cluster }
        var builder: ClusterStatusBuilder = ClusterStatusBuilder(now: newest.takenAt)
        builder.health = newest
        var shown: EtcdCluster = cluster
        builder.updateMembers(&shown)
        shown.status.history = HistoryJudge(newest, of: cluster).history
        if let index = shown.status.inspections.firstIndex(where: { $0.type == .health }) {
            shown.status.inspections[index].time = time
        }
        return shown.status.isRoutine(since: cluster.status) ? shown : nil
    }
}
