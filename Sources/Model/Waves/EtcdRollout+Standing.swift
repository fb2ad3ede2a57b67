extension EtcdRollout {
    /// The reason of a cluster's condition Progressing while its members wait for their wave.
    public static let waitReason: String = "WaitingForWave"

    /// Whether a cluster has the labels of the selector and is in one of the namespaces.
    package func selects(_ cluster: EtcdCluster) -> Bool {
        spec.selector.allSatisfy { cluster.metadata.labels[$0.key] == $0.value }
            && clusterNamespaces?.contains(cluster.metadata.namespace) ?? true
    }

    /// Whether this rollout was created before another one; one that is not stored yet is the youngest.
    package func isOlder(than other: EtcdRollout) -> Bool {
        func rank(_ rollout: EtcdRollout) -> (Int64, String) {
            (rollout.metadata.creationTimestamp?.secondsSinceEpoch ?? .max, rollout.displayName)
        }
        return rank(self) < rank(other)
    }

    /// The entry of `spec.approved` for a wave; in a standing rollout, it counts only for the present changes.
    package func approval(of wave: String) -> String { spec.isStanding ? "\(wave)@\(status.changeID)" : wave }

    package func lacksApproval(_ wave: Wave) -> Bool {
        wave.approval && !spec.approved.contains(approval(of: wave.name))
    }

    /// The entry of `spec.skip` for a cluster; in a standing rollout, it counts only for the cluster's present change.
    package func skip(of entry: WaveCluster) -> String {
        spec.isStanding ? "\(entry.name)@\(entry.wantedSettings)" : entry.name
    }
}

extension EtcdRolloutSpec {
    /// The decisions that would also apply to all later changes of a standing rollout.
    func standingProblems(at path: FieldPath) -> [FieldProblem] {
        let ends: [FieldProblem] = [("aborted", aborted), ("revert", revert)].filter(\.1).map { field, _ in
            FieldProblem(
                path.appending(field), .forbidden,
                "needs spec.change; to hold the clusters, set spec.paused, and to undo a change, revert their manifests"
            )
        }
        return ends
            + approved.enumerated().filter { !$0.element.contains("@") }.map { index, name in
                FieldProblem(
                    path.appending("approved").appending(index), .invalid,
                    "\"\(name)\" would approve every later change too; remove it, and use \"lodestone rollout approve\""
                )
            }
    }
}

extension [EtcdRollout] {
    /// The standing rollout in whose waves a cluster's members get other settings; the oldest one if several select it.
    ///
    /// A cluster that has not formed, a standby and a trial restore have no clients, and follow their spec at once.
    /// A deleted rollout that a finalizer holds gives no turns, so it does not count.
    package func pacer(of cluster: EtcdCluster) -> EtcdRollout? {
        guard cluster.spec.provider == .local, !cluster.status.clusterID.isEmpty, !cluster.status.isFollowing,
            !cluster.isDrill
        else { return nil }
        return filter { $0.spec.isStanding && $0.metadata.deletionTimestamp == nil && $0.selects(cluster) }
            .min { $0.isOlder(than: $1) }
    }
}
