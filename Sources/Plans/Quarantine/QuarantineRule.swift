package import Model

/// Decides how old data in quarantine must be before it is deleted, on hosts and in the claims of Pods.
///
/// While an undeletion or a recovery of any cluster is unfinished, all data stays up to 31 days longer.
package enum QuarantineRule {
    /// How often the hosts are asked to delete.
    package static let interval: Duration = .seconds(600)
    /// How much longer data stays while it may be needed; work that was abandoned must not fill the disks.
    private static let reprieve: Duration = .seconds(31 * 86400)

    /// The limit for the data of all clusters, because a host takes only one.
    package static func limit(_ age: Duration, sparing clusters: [EtcdCluster]) -> Duration {
        clusters.contains(where: mayNeedData) ? age + reprieve : age
    }

    /// Whether the cluster with this uid, which was deleted `time` ago, can no longer return.
    ///
    /// `stored` has the uids of the data in quarantine, and is nil while a host does not answer. It lacks the claims of Pods,
    /// so the limit counts too.
    package static func isOver(
        for uid: String, after time: Duration, limit: Duration, stored: Set<String>?, clusters: [EtcdCluster]
    ) -> Bool {
        let isAwaited: Bool = clusters.contains {
            $0.metadata.uid == uid || $0.metadata.annotations[EtcdCluster.undeletionKey] == uid
        }
        guard !isAwaited, time > limit else { return false }
        return stored.map { !$0.contains(uid) } ?? (time > limit + reprieve)
    }

    /// Whether an undeletion or a recovery was asked for, and has not succeeded.
    package static func mayNeedData(_ cluster: EtcdCluster) -> Bool {
        if cluster.metadata.annotations[EtcdCluster.undeletionKey] != nil { return true }
        switch cluster.status.recovery?.phase {
        case nil, .succeeded: return false
        case .surveying, .recovering: return true
        case .waiting, .failed:
            // The result of a survey stays in the status after the quorum has returned by itself.
            let isOutdated: Bool = cluster.status.conditions[.available]?.status == .true || cluster.spec.hibernated
            return cluster.isRecoveryBegun || !isOutdated
        }
    }
}
