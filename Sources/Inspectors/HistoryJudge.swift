public import Model

/// Judges whether the revision of a cluster went back.
///
/// Members that start without data, or with an old snapshot, have the same cluster ID as before. Only the revision shows
/// the loss, and only until new writes have passed it. A loss therefore stays in the record until a user accepts it.
/// Afterwards only the change log can find it (`ClusterHistoryStatus.forkedRevision`).
public struct HistoryJudge {
    private let cluster: EtcdCluster
    private let observation: HealthObservation

    public init(_ observation: HealthObservation, of cluster: EtcdCluster) {
        self.cluster = cluster
        self.observation = observation
    }

    /// The history after the observation; nil if no member of the record's cluster has served yet.
    public var history: ClusterHistoryStatus? {
        let (samples, now) = (samples, observation.takenAt.wholeSeconds)
        guard !samples.isEmpty else { return cluster.history }
        var history = cluster.history ?? ClusterHistoryStatus()
        // One member with wrong data must not decide the revision.
        let revision = samples.map(\.revision).sorted()[(samples.count - 1) / 2]
        if history.wentBack || isGivenUp {
            guard isAccepted(history) else { return history }
            (history.lowerRevision, history.acceptedTime) = (nil, now)
            history.forkedRevision = nil
        } else if revision < history.highestRevision {
            // An observation from before the highest revision proves nothing. A backup can find that revision while
            // the observation waits for a member.
            let start: Timestamp = (observation.startedAt ?? observation.takenAt).wholeSeconds
            if history.seenTime.map({ start > $0 }) ?? true, isBelow(history.highestRevision, samples) {
                history.lowerRevision = revision
            }
            return history
        }
        (history.clusterID, history.highestRevision, history.seenTime) = (cluster.status.clusterID, revision, now)
        return history
    }

    /// The finding on a loss that no user has accepted.
    var findings: [Finding] {
        guard let history, history.wentBack, !isAccepted(history) else { return [] }
        let (metadata, name) = (cluster.metadata, cluster.metadata.name)
        let seen = history.seenTime.map { ", seen at \($0)" } ?? ""
        let loss: String =
            history.lowerRevision.map {
                "its revision went back to \($0) from at least \(history.highestRevision)\(seen)"
            }
            ?? "it does not continue its stored history, and lacks the change of revision \(history.forkedRevision ?? 0)"
        let accept = metadata.command("accept \(name) --lost-revision \(history.highestRevision)")
        let restore = metadata.command("restore \(name)-restored --source-cluster \(name) --latest")
        let hasBackup = cluster.status.backup?.kept ?? 0 > 0
        return [
            Finding(
                .revisionWentBack, .critical,
                "the cluster lost data: \(loss); watchers miss changes until they are restarted",
                remedy: hasBackup
                    ? "Run \(restore) to get the former data in a new cluster. To keep the present data, run \(accept)."
                    : "Restore the former data if you have a copy. To keep the present data, run \(accept).")
        ]
    }

    private func isAccepted(_ history: ClusterHistoryStatus) -> Bool {
        isGivenUp || cluster.metadata.annotations[EtcdCluster.acceptedLoss] == String(history.highestRevision)
    }

    /// A cluster that was forced apart can have another history without a lower revision.
    private var isGivenUp: Bool {
        cluster.metadata.annotations[EtcdCluster.givenUpIncarnation] == cluster.acceptedIncarnation
    }

    /// The answers of the voting members of the record's cluster that serve.
    private var samples: [StatusSample] {
        observation.members.filter { !$0.isLearner && $0.isServing }.compactMap { $0.status.answer?.answer }
            .filter { $0.clusterID == cluster.status.knownClusterID }
    }

    /// Whether the cluster does not have a revision; a follower alone may only lag.
    private func isBelow(_ revision: Int64, _ samples: [StatusSample]) -> Bool {
        let voters = observation.members.count { !$0.isLearner }
        guard samples.contains(where: { $0.leader == $0.memberID }) || samples.count * 2 > voters else { return false }
        // An entry that is not applied yet adds one revision at most.
        return samples.allSatisfy { sample in
            Int64(clamping: sample.raftIndex - min(sample.raftIndex, sample.raftAppliedIndex))
                < revision - sample.revision
        }
    }
}
