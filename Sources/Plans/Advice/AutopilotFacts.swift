package import Inspectors
package import Model

/// What the autopilot of a cluster needs beside the record.
package struct AutopilotFacts {
    /// The record with its history; the hours and the checkup are read only for a review.
    package var evidence: AdviceEvidence
    /// Whether all advice is renewed in this pass; other passes only find what cannot wait.
    package var isReview: Bool
    /// The hosts, with what other clusters have reserved on them.
    package var hosts: [HostView] = []
    /// The rollouts of all namespaces; they are read only for a review.
    package var rollouts: [EtcdRollout] = []

    /// The time between two reviews; the history by hours changes no sooner.
    private static let reviewInterval: Duration = .seconds(3600)

    /// Creates the facts without anything that has to be read.
    package init(of cluster: EtcdCluster, at now: Timestamp) {
        evidence = AdviceEvidence(cluster, at: now)
        guard let last = cluster.status.autopilot?.adviceTime, last <= now else {
            isReview = true
            return
        }
        // Advice is outdated after a change, and a change that has waited may be possible now.
        let moments = [
            last + Self.reviewInterval, cluster.status.conditions[.progressing]?.lastTransitionTime,
            cluster.coolDownEnd, cluster.spec.maintenance?.windows.compactMap { $0.start(at: now) }.max(),
        ]
        let isEdited =
            cluster.status.observedGeneration != cluster.metadata.generation
            && cluster.status.conditions[.progressing]?.reason == "UpToDate"
        isReview = isEdited || moments.contains { moment in moment.map { (last...now).contains($0) } ?? false }
    }

    /// Whether a rollout changes this cluster, or compares others with it.
    var isInRollout: Bool {
        rollouts.contains { rollout in
            [.progressing, .soaking, .reverting].contains(rollout.status.phase)
                && rollout.status.clusters.contains { $0.uid == evidence.cluster.metadata.uid.prefix(8) }
        }
    }
}

extension EtcdCluster {
    /// When the cool-down ends that follows the autopilot's last decision, or the last edit of its values.
    var coolDownEnd: Timestamp? {
        guard let autopilot = spec.autopilot, let state = status.autopilot else { return nil }
        return [state.decisions.first?.time, state.editTime].compactMap(\.self).max().map { $0 + autopilot.coolDown }
    }
}
