public import Model

extension EtcdCluster {
    /// Whether the last observation of the members is older than three intervals, and older than 45 seconds.
    ///
    /// While nothing else changes, the status shows an observation that is up to one interval and 20 seconds old.
    public func isStale(at now: Timestamp) -> Bool {
        guard status.phase != .hibernated else { return false }
        guard let observed = status.observedTime else {
            // A new cluster has no observation yet. Its phase, Pending or Creating, already shows that.
            return [.running, .standby, .degraded].contains(status.phase)
        }
        return now - observed > max(lookInterval * 3, .seconds(45))
    }
}

extension EtcdInspection {
    var interval: Duration { spec.interval ?? InspectionSwitches()[spec.type].interval ?? .seconds(60) }

    /// The time between its runs, which is longer than the interval while no member answers.
    var pace: Duration {
        guard let next = status.nextRunTime, let last = status.lastRunTime else { return interval }
        // A later time comes from a changed clock.
        return min(max(interval, next - last), max(interval, .seconds(60)))
    }

    /// Whether the last result is older than three runs.
    public func isStale(at now: Timestamp) -> Bool {
        status.lastRunTime.map { now - $0 > max(pace * 3, .seconds(5)) } ?? false
    }
}
