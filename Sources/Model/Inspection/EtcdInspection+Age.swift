extension EtcdInspection {
    package var interval: Duration { spec.interval ?? InspectionSwitches()[spec.type].interval ?? .seconds(60) }

    /// The time between its runs, which is longer than the interval while no member answers.
    package var pace: Duration {
        guard let next = status.nextRunTime, let last = status.lastRunTime else { return interval }
        // A later time comes from a changed clock.
        return min(max(interval, next - last), max(interval, .seconds(60)))
    }

    /// Whether the last result is older than three runs.
    public func isStale(at now: Timestamp) -> Bool {
        status.lastRunTime.map { now - $0 > max(pace * 3, .seconds(5)) } ?? false
    }
}
