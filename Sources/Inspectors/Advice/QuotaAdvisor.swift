import Model

/// Finds the quota that a database needs; a lower one frees nothing, so it never advises that.
struct QuotaAdvisor {
    let evidence: AdviceEvidence

    /// The largest quota that etcd's documentation recommends.
    static let recommendedMost: ByteCount = .gibibytes(8)
    /// The part of the quota in use from which on it is raised at once; the health inspection warns there too.
    private static let nearlyFull: Double = 0.8
    /// A quota that slow growth reaches within this many days is raised.
    private static let horizonDays: Double = 7

    var opinion: Advisor.Opinion {
        let known =
            evidence.isLocal
            ? Double((evidence.cluster.spec.storage.quota ?? .gibibytes(2)).bytes)
            : evidence.checkup?.evidence.compactMap { $0.figures["quota"].flatMap { ByteCount($0) } }.min()
                .map { Double($0.bytes) }
        guard let quota = known, quota > 0 else { return .unknown("the quota is unknown or switched off") }
        guard let (size, used) = evidence.database else {
            return .unknown("no member reports the size of its database")
        }
        let use = "\(used.bytesFigure) of \(quota.bytesFigure) are in use"
        // Four times the lead keeps the next change well behind the end of this one.
        let (lead, usedRate, fileRate) = (lead(quota: quota), rate(of: .used), rate(of: .size))
        let soon = used + max(usedRate, fileRate) * lead * 4
        func raise(_ reason: String, _ figures: String, for need: Double, isUrgent: Bool) -> Advisor.Opinion {
            var wanted = ByteCount.step(above: max(need * 1.25, used * 2, quota * 1.5))
            let most = Double(Self.recommendedMost.bytes)
            if quota < most, need < most * 0.7 { wanted = min(wanted, Self.recommendedMost) }
            return .resize(
                Sizing(
                    dimension: .quota, present: quota.whole, wanted: wanted.bytes, reason: reason, evidence: figures,
                    isUrgent: isUrgent))
        }
        if used >= quota * Self.nearlyFull {
            return raise("QuotaNearlyUsed", "\(use), \((used / quota * 100).whole) %", for: soon, isUrgent: true)
        }
        // etcd counts the file, which can grow although it has free pages.
        for (present, rate) in [(used, usedRate), (size, fileRate)] where rate > 0 && present + rate * lead >= quota {
            let left = Duration.seconds(max(quota - present, 0) / rate).ageText
            return raise(
                "QuotaFillsFast",
                "\(use), and the database grows by \((rate * 60).bytesFigure) a minute; it is full in \(left), and a "
                    + "safe change needs \(Duration.seconds(lead).ageText)", for: soon, isUrgent: true)
        }
        if let lack = evidence.lack(of: .used, days: 4) { return .unknown("\(use); \(lack)") }
        guard let (peak, daily) = dailyGrowth, daily > 0 else {
            return .fits("\(use), and the daily peak does not grow")
        }
        let figures = "\(use), and the daily peak grows by \(daily.bytesFigure) a day"
        guard peak + daily * Self.horizonDays >= quota else { return .fits(figures) }
        return raise(
            "QuotaFillsUp",
            "\(figures); it is full in \(Duration.seconds(max(quota - peak, 0) / daily * 86400).ageText)",
            for: peak + daily * Self.horizonDays * 4, isUrgent: false)
    }

    /// How long before the quota is reached a change must begin, in seconds: two rolling restarts and ten minutes.
    ///
    /// The smallest quota of a member counts, so the last restart decides. A restart is taken to need 30 s and 75 s for
    /// each GiB, as etcd 3.4 needs with very many keys, or as long as the last one if that was longer.
    private func lead(quota: Double) -> Double {
        let voters = evidence.cluster.status.members.filter(\.isVoter)
        let measured = voters.compactMap { member in
            member.startTime.flatMap { start in member.servingTime.map { min(($0 - start).seconds, 900) } }
        }
        let restart = max(30 + 75 * quota / Double(1 << 30), measured.max() ?? 0)
        return 600 + 2 * Double(voters.count) * restart
    }

    /// How fast a size reaches new heights, in bytes a second; 0 if it does not, or if that is unknown.
    ///
    /// Only the highest value so far counts, so that the rise between two compactions is no growth. It must have risen
    /// in two periods in a row, so that a single import is none either.
    private func rate(of metric: TrendMetric) -> Double {
        var highest: [Double] = []
        // The last minute is not over.
        for value in evidence.minutes[metric].dropLast() {
            guard let value = value ?? highest.last else { continue }
            highest.append(max(value, highest.last ?? 0))
        }
        let rates = [1, 5, 60].filter { 2 * $0 < highest.count }.map { minutes in
            let end = highest.count - 1
            let rises = [end, end - minutes].map { highest[$0] - highest[$0 - minutes] }
            return (rises.min() ?? 0) / Double(minutes * 60)
        }
        return rates.max() ?? 0
    }

    /// The highest use so far, and the smallest of its rises in the last three days; nil without figures from before.
    ///
    /// A single rise that takes hours, such as that of the first Monday after a weekend, can fall on two of these days.
    private var dailyGrowth: (peak: Double, daily: Double)? {
        let points = evidence.hours(of: .used)
        let peaks = (0...3).compactMap { days in points.filter { $0.time < evidence.now - .days(days) }.peak }
        guard peaks.count == 4, let daily = zip(peaks, peaks.dropFirst()).map({ $0 - $1 }).min() else { return nil }
        return (peaks[0], daily)
    }
}
