package import Model

/// Everything from which advice on a cluster follows.
package struct AdviceEvidence: Sendable {
    /// The record, whose spec has the values of the autopilot.
    package let cluster: EtcdCluster
    /// The answer to ``minuteQuery``.
    package var minutes: ClusterTrends = ClusterTrends()
    /// The answer to ``hourQuery``.
    package var hours: ClusterTrends = ClusterTrends()
    /// The last result of the cluster's checkup; nil if there is none.
    package var checkup: EtcdInspectionStatus?
    package let now: Timestamp

    /// The trends that show a database which fills fast.
    package static let minuteQuery: TrendQuery = TrendQuery(last: .seconds(3 * 3600), metrics: [.size, .used])
    /// The trends for all other advice.
    package static let hourQuery: TrendQuery = TrendQuery(
        last: TrendQuery.hoursKept,
        metrics: [.used, .quota, .writes, .requests, .fsync, .heap, .peakCPU, .elections, .serving])

    /// Creates evidence without history.
    package init(_ cluster: EtcdCluster, at now: Timestamp) {
        var applied = cluster
        applied.spec = cluster.appliedSpec
        (self.cluster, self.now) = (applied, now)
    }

    var isLocal: Bool { cluster.spec.provider == .local }

    /// The largest database file of a voting member, and the largest part in use; nil if no member reports them.
    var database: (size: Double, used: Double)? {
        let voters = cluster.status.members.filter(\.isVoter)
        guard let size = voters.compactMap(\.dbSize).max(), let used = voters.compactMap(\.dbSizeInUse).max() else {
            return nil
        }
        return (Double(size.bytes), Double(used.bytes))
    }

    /// The known hours of a metric within the last days.
    func hours(of metric: TrendMetric, days: Int = 30) -> [ClusterTrends.Point] {
        hours.points(of: metric, from: now - .days(days))
    }

    /// The same without the hours of planned changes, in which members restart and elect.
    func calmHours(of metric: TrendMetric, days: Int = 30) -> [ClusterTrends.Point] {
        var planned = hours
        planned.marks.removeAll { $0.cause == ClusterAction.Cause.repair.rawValue }
        return hours(of: metric, days: days).filter { !planned.isMarked($0.time, margin: .seconds(600)) }
    }

    /// Why the history of a metric is too short for advice; nil if nine tenths of the hours of these days are known.
    func lack(of metric: TrendMetric, days: Int) -> String? {
        let known = hours[metric].count { $0 != nil }
        guard known * 10 < days * 24 * 9 else { return nil }
        return "too little history: \(known) of the \(days * 24) hours that this advice needs"
    }

    func advice(_ subject: Advice.Subject, _ reason: String, _ change: String, because evidence: String, spec: Value)
        -> Advice
    {
        let patch: Value = ["spec": spec]
        var advice = Advice(subject, reason, change, because: evidence, "\(cluster.metadata.patchCommand(patch))")
        advice.patch = patch.json
        return advice
    }
}

extension Advice {
    init(_ subject: Subject, _ reason: String, _ change: String, because evidence: String, _ remedy: Remedy) {
        self.init()
        (self.subject, self.reason, message, self.evidence, remedySteps) = (subject, reason, change, evidence, remedy)
    }
}

extension Duration {
    package static func days(_ count: Int) -> Duration { .seconds(count * 86400) }
}

extension [ClusterTrends.Point] {
    /// The largest value; nil without any.
    var peak: Double? { map(\.value).max() }
}
