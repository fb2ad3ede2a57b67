import Model

/// How often a step looks again while it waits for members.
///
/// A member usually serves within a second of its start. The pause grows with the wait, so that a long one costs little.
enum WaitPace {
    private static let shortest: Duration = .milliseconds(200)
    private static let longest: Duration = .seconds(2)

    static func pause(since start: Timestamp?, at now: Timestamp) -> Duration {
        guard let start, start <= now else { return longest }
        return min(max((now - start) / 5, shortest), longest)
    }

    /// The pause since the last step of a change.
    static func pause(for cluster: EtcdCluster, at now: Timestamp) -> Duration {
        pause(since: cluster.status.lastOperation?.lastUpdateTime, at: now)
    }
}
