package import Model

extension ClusterRecoveryStatus {
    /// Whether the former members were given up, and the cluster does not serve again yet.
    package var isBegun: Bool { startTime != nil && phase != .succeeded }
}

extension EtcdCluster {
    /// Whether a recovery has given up the members, and the cluster does not serve again yet.
    package var isRecoveryBegun: Bool { status.recovery?.isBegun ?? false }

    /// Whether the data that is left is compared, or the former members were given up.
    var isBeingRecovered: Bool { [.surveying, .recovering].contains(status.recovery?.phase) || isRecoveryBegun }

    /// Whether the members get their data, and serve no client.
    var isBeingRestored: Bool { hasRestore && status.restore?.phase != .succeeded || isDrill }

    /// The incarnations under which the cluster has served, the last one first; `former` has those in quarantine.
    package func servedIncarnations(besides former: [String]) -> [String] {
        // The homes of a recovery that has not succeeded yet contain only copies.
        ((isRecoveryBegun ? [] : [status.incarnation]) + former).reduce(into: []) { all, one in
            if !all.contains(one) { all.append(one) }
        }
    }
}
