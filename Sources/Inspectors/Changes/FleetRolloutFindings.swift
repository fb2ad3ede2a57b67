package import Model

/// The findings about rollouts over many clusters; each belongs to the cluster that holds its rollout up.
package enum FleetRolloutFindings {
    /// How long a rollout may wait for clusters or evidence without a finding.
    private static let patience: Duration = .seconds(3600)

    /// The findings by the `NAMESPACE/NAME` of their cluster.
    package static func byCluster(_ rollouts: [EtcdRollout], at now: Timestamp) -> [String: [Finding]] {
        var findings: [String: [Finding]] = [:]
        for case (let cluster, let finding)? in rollouts.map({ finding(of: $0, at: now) }) {
            findings[cluster, default: []].append(finding)
        }
        return findings
    }

    private static func finding(of rollout: EtcdRollout, at now: Timestamp) -> (String, Finding)? {
        let (status, metadata, name) = (rollout.status, rollout.metadata, rollout.metadata.name)
        guard !status.phase.isFinal, metadata.deletionTimestamp == nil else { return nil }
        let show = metadata.command("rollout status \(name)")
        let present = status.waves.first { $0.name == status.wave }?.clusters ?? []
        if status.phase == .stopped, let stop = status.stop {
            let back: String =
                rollout.spec.isStanding
                ? "in the manifests of the clusters" : "with \(metadata.command("rollout revert \(name)"))"
            var finding = Finding(
                .fleetRolloutStopped, .warning,
                "EtcdRollout \(name) has stopped because of this cluster: \(stop.message)",
                remedy: """
                    Run \(show). Then continue with \(metadata.command("rollout resume \(name)")), or undo the change \
                    \(back).
                    """)
            finding.since = stop.time
            // The finding must not end with the cluster that caused it, which a user may delete.
            let left = status.clusters.filter { $0.reason != "Deleted" }
            return (left.first { $0.name == stop.cluster } ?? left.first).map { entry in
                if entry.name != stop.cluster { finding.message = "EtcdRollout \(name) has stopped" }
                return (entry.name, finding)
            }
        }
        if status.reason == "ApprovalNeeded", let first = present.first(where: { $0.state == .pending }) {
            let finding = Finding(
                .fleetRolloutNeedsApproval, .info, "EtcdRollout \(name) waits for the approval of wave \(status.wave)",
                remedy: "Run \(show), then \(metadata.command("rollout approve \(name)")).")
            return (first.name, finding)
        }
        let states: [WaveClusterState] = [.changing, .reverting, .changed, .pending]
        guard let since = status.stalledTime, now - since > patience,
            let entry = states.lazy.compactMap({ state in
                (state == .pending ? present : status.clusters).first { $0.state == state && !$0.reason.isEmpty }
            }).first
        else { return nil }
        let finding = Finding(
            .fleetRolloutStalled, .warning,
            "EtcdRollout \(name) waits for this cluster: \(entry.message.isEmpty ? entry.reason : entry.message)",
            remedy:
                "Remove the cause, or leave the cluster out with \(metadata.command("rollout skip \(name) \(entry.name)")).",
            since: since)
        return (entry.name, finding)
    }
}
