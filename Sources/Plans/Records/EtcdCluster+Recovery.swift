package import Model

extension ClusterRecoveryStatus {
    /// Whether the former members were given up, and the cluster does not serve again yet.
    package var isBegun: Bool { startTime != nil && phase != .succeeded }
}

extension EtcdCluster {
    /// Whether a recovery has given up the members, and the cluster does not serve again yet.
    package var isRecoveryBegun: Bool { status.recovery?.isBegun ?? false }
}
