import Model

extension FindingCode {
    /// A database will reach its quota soon if it keeps growing.
    static let quotaFillsUp: FindingCode = "QuotaFillsUp"
}

/// Reports when the used data reaches the quota, at which the cluster rejects writes.
///
/// The health inspection reports a database that is already close to its quota. This check does so too unless the cluster
/// is Local, because it may be the only one that runs.
struct QuotaCheck: Check {
    let name = "quota"
    let summary = "how much of its quota a database uses, and when the quota will be reached"
    let limits = [
        CheckLimit("warningHours", 24, 1...8760, "a warning if the quota will be reached within this time"),
        CheckLimit("criticalHours", 4, 1...8760, "critical if the quota will be reached within this time"),
        CheckLimit(
            "usedPercent", 80, 1...100,
            "a warning if the file of an Imported cluster uses more; for Local clusters, the threshold quotaPercent counts"
        ),
    ]
    let series = [Self.quota]

    static let quota: MetricSeries = .quota

    /// The time whose growth counts, which is also the shortest history that a forecast needs.
    private static let window = Duration.seconds(3600)
    /// An import that ended this long ago fills nothing any more.
    private static let pause = Duration.seconds(1200)
    /// How long ago data fell that is removed once a day.
    ///
    /// Data that falls more often is judged by its growth alone.
    private static let daily: ClosedRange<Duration> = .seconds(3 * 3600) ... .seconds(26 * 3600)

    /// Data that reaches the quota within this many hours is reported without an hour of history.
    private static let suddenHours: Double = 1

    /// The part of the quota from which the health inspection reports a database, in percent; nil if it must not.
    ///
    /// The settings of this check count for an Imported cluster.
    static func percent(for cluster: EtcdCluster?, _ thresholds: InspectionThresholds) -> Int64? {
        guard let cluster, cluster.spec.provider == .imported,
            let settings = cluster.spec.inspections.checkup.checks[QuotaCheck().name]
        else { return thresholds.quotaPercent }
        return settings.enabled ? settings.limits["usedPercent"] ?? thresholds.quotaPercent : nil
    }

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        guard let quota = evidence.quota, quota != 0 else {
            return .unknown("the quota is unknown: \(evidence.metricsFailure)")
        }
        guard quota > 0 else { return .notApplicable("the quota is switched off", clearsFindings: true) }
        guard let largest = evidence.samples.max(by: { $0.status.dbSizeInUse < $1.status.dbSizeInUse }) else {
            return .unknown("no member reports the size of its database")
        }
        let percent = (Double(largest.status.dbSizeInUse) / quota * 100).whole
        let use = "\(percent) % of \(ByteCount(quota.whole).rounded) in use"
        let ahead = forecast(evidence, quota, largest, limits) ?? sudden(evidence, quota, largest)
        return CheckOpinion(use, [nearlyUsed(evidence, quota, limits), ahead].compactMap(\.self))
    }

    /// The finding on files that are close to the quota, which counts free space in them too.
    private func nearlyUsed(_ evidence: CheckupEvidence, _ quota: Double, _ limits: CheckLimits) -> Finding? {
        guard evidence.cluster?.spec.provider != .local else { return nil }
        func percent(_ status: StatusSample) -> Double { Double(status.dbSize) / quota * 100 }
        let edge = evidence.edge(limits["usedPercent"], of: .quotaNearlyUsed)
        let full = evidence.samples.filter { percent($0.status) >= edge }
        guard let worst = full.max(by: { $0.status.dbSize < $1.status.dbSize }) else { return nil }
        let wasCritical = evidence.isOpen(.quotaNearlyUsed, as: .critical)
        return Finding(
            .quotaNearlyUsed,
            full.map { $0.status.urgency(atQuota: quota, wasCritical: wasCritical) }.max() ?? .warning,
            members: full.map(\.name),
            "the database of \(worst.name) is nearly full: it has \(ByteCount(worst.status.dbSize).rounded), "
                + "\(percent(worst.status).whole) % of its quota of \(ByteCount(quota.whole).rounded); at 100 % the "
                + "cluster rejects all writes",
            remedy: evidence.remedies.freeSpace(compactingTo: evidence.revision, clearingAlarms: false))
    }

    /// The finding on the time at which the data reaches the quota.
    private func forecast(
        _ evidence: CheckupEvidence, _ quota: Double, _ largest: (name: String, status: StatusSample),
        _ limits: CheckLimits
    ) -> Finding? {
        let used = Double(largest.status.dbSizeInUse)
        guard let growth = Self.growth(evidence.past.space), growth > 0, used < quota else { return nil }
        let hours = (quota - used) / growth
        guard hours < evidence.edge(limits["warningHours"], of: .quotaFillsUp, isLowerWorse: true) else { return nil }
        let criticalHours = evidence.edge(
            limits["criticalHours"], of: .quotaFillsUp, as: .critical, isLowerWorse: true)
        let isCritical = hours < criticalHours
        if !isCritical, !evidence.isOpen(.quotaFillsUp), Self.isUsual(used, evidence) { return nil }
        return fillsUp(isCritical ? .critical : .warning, evidence, quota, largest, growth: growth)
    }

    /// The finding on data that has grown so fast in the last two rounds that no hour is left to observe it.
    ///
    /// It is a warning, because an import may end in time. Data that was as large before a compaction is not reported.
    private func sudden(
        _ evidence: CheckupEvidence, _ quota: Double, _ largest: (name: String, status: StatusSample)
    ) -> Finding? {
        let (recent, used) = (evidence.past.recentSpace, Double(largest.status.dbSizeInUse))
        let slopes = zip(recent, recent.dropFirst()).map(Self.slope)
        guard slopes.count >= 2, let growth = slopes.min(), growth > 0, used < quota,
            (quota - used) / growth < evidence.edge(Self.suddenHours, of: .quotaFillsUp, isLowerWorse: true),
            evidence.past.fall.map({ used >= Double($0.bytes) * 1.25 }) ?? true
        else { return nil }
        return fillsUp(.warning, evidence, quota, largest, growth: growth)
    }

    private func fillsUp(
        _ severity: Severity, _ evidence: CheckupEvidence, _ quota: Double,
        _ largest: (name: String, status: StatusSample), growth: Double
    ) -> Finding {
        let hours = (quota - Double(largest.status.dbSizeInUse)) / growth
        let when = evidence.observation.takenAt + .seconds((hours * 3600).whole)
        return Finding(
            .quotaFillsUp, severity, members: [largest.name],
            "the database of \(largest.name) fills up: its data grows by \(ByteCount(growth.whole).rounded) an hour and reaches the "
                + "quota of \(ByteCount(quota.whole).rounded) at about \(when.wholeSeconds); the cluster then "
                + "rejects all writes",
            remedy: evidence.remedies.freeSpace(compactingTo: evidence.revision, clearingAlarms: false))
    }

    /// Whether the data was about as large a day ago and then fell, as with a compaction every night.
    private static func isUsual(_ used: Double, _ evidence: CheckupEvidence) -> Bool {
        guard let fall = evidence.past.fall else { return false }
        return daily.contains(evidence.observation.takenAt - fall.time) && used < Double(fall.bytes) * 1.25
    }

    /// The growth between two sizes, in bytes an hour.
    private static func slope(_ start: CheckupMemory.Space, _ end: CheckupMemory.Space) -> Double {
        Double(end.bytes - start.bytes) / (end.time - start.time).seconds * 3600
    }

    /// The growth in bytes an hour; nil if the history is too short.
    ///
    /// It is the median of the slopes between all pairs of points (Theil and Sen), so that one compaction does not decide
    /// it: of the last hour, or of all points if a compaction was in that hour, which hides the growth. It is no more than
    /// the growth since an hour ago, because many clusters remove old revisions every hour, and without a compaction no
    /// more than that of the last 20 minutes, because a large import ends.
    static func growth(_ space: [CheckupMemory.Space]) -> Double? {
        guard space.count >= 4, let last = space.last,
            let hourAgo = space.lastIndex(where: { last.time - $0.time >= window }),
            let lately = space.last(where: { last.time - $0.time >= pause })
        else { return nil }
        let lastHour = Array(space[min(hourAgo, space.count - 4)...])
        let hasFallen = zip(lastHour, lastHour.dropFirst()).contains { $1.bytes < $0.bytes }
        let points = hasFallen ? space : lastHour
        var slopes: [Double] = []
        for (index, start) in points.enumerated() {
            for end in points[(index + 1)...] { slopes.append(slope(start, end)) }
        }
        let growth = min(slopes.sorted()[slopes.count / 2], slope(space[hourAgo], last))
        return hasFallen ? growth : min(growth, slope(lately, last))
    }
}
