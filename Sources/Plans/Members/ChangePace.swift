import Model

/// How often the members are observed while a change waits for one of them.
///
/// A member usually serves within a second of its start. The pause grows with the time since the last step, so that a
/// long wait costs little.
enum ChangePace {
    private static let shortest: Duration = .milliseconds(200)
    private static let longest: Duration = .seconds(2)

    static func pause(for cluster: EtcdCluster, at now: Timestamp) -> Duration {
        guard let step = cluster.status.lastOperation?.lastUpdateTime, step <= now else { return longest }
        return min(max((now - step) / 5, shortest), longest)
    }
}
