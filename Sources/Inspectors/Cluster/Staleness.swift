public import Model

extension EtcdCluster {
    /// Whether a hibernation could not stop all members; they are not observed after their stop has begun.
    var hasFailedToStop: Bool { spec.hibernated && status.hibernation?.time != nil && status.phase == .unknown }

    /// Whether the last observation of the members is older than three intervals, and older than 45 seconds.
    ///
    /// While nothing else changes, the status shows an observation that is up to one interval and 20 seconds old.
    public func isStale(at now: Timestamp) -> Bool {
        guard !status.phase.isAtRest, !hasFailedToStop else { return false }
        guard let observed = status.observedTime else {
            // A new cluster has no observation yet. Its phase, Pending or Creating, already shows that.
            return [.running, .standby, .degraded].contains(status.phase)
        }
        return now - observed > max(lookInterval * 3, .seconds(45))
    }
}
