import Model

/// Finds the memory and the CPU that each member of a Local cluster needs.
///
/// More is advised after a day of history, and less only after a week, which has the load of every weekday. A new value
/// is far from both edges, so that the same load never causes a second change.
struct ResourceAdvisor {
    let evidence: AdviceEvidence

    /// A limit is lowered only if the advised one is at most this part of it.
    private static let worthLowering: Double = 0.7
    private static let notLocal: String = "Lodestone does not know the limits of members that run elsewhere"

    var memory: Advisor.Opinion {
        guard evidence.isLocal else { return .unknown(Self.notLocal) }
        let limit = evidence.cluster.spec.resources?.memory?.bytes
        let kill = evidence.cluster.status.memoryKills.flatMap {
            kills -> (time: Timestamp, limit: Int64, member: String)? in
            guard let time = kills.time, let limit = kills.limit, evidence.now - time < .days(30) else { return nil }
            return (time, limit.bytes, kills.member)
        }
        if let kill, let limit, kill.limit >= limit {
            return .resize(
                Sizing(
                    dimension: .memory, present: limit, wanted: ByteCount.step(above: Double(kill.limit) * 2).bytes,
                    reason: "KilledForMemory",
                    evidence:
                        "\(kill.member) was killed at its limit of \(ByteCount(kill.limit).rounded) at \(kill.time)",
                    isUrgent: true))
        }
        if let lack = evidence.lack(of: .heap, days: 1) { return .unknown(lack) }
        guard let (size, used) = evidence.database else {
            return .unknown("no member reports the size of its database")
        }
        // The heap grows if another member fails, and reads are fast while the kernel can cache the database. In
        // memory, the whole file counts, and up to 512 MiB of the write-ahead log.
        let files = evidence.cluster.spec.storage.isInMemory ? size + Double(512 << 20) : nil
        func need(days: Int) -> (bytes: Double, figures: String)? {
            guard let heap = evidence.hours(of: .heap, days: days).peak else { return nil }
            let data = max(used, evidence.hours(of: .used, days: days).peak ?? 0)
            let bytes = (files.map { heap * 1.5 + $0 } ?? max(heap * 1.5, heap + data)) + Double(32 << 20)
            let figures =
                "the heap reached \(heap.bytesFigure) and the data \(data.bytesFigure) in \(span(.heap, days))"
            return (bytes, "\(figures); a member needs \(bytes.bytesFigure)")
        }
        guard let month = need(days: 30) else { return .unknown("no heap was measured") }
        if let limit, let week = need(days: 7), week.bytes > Double(limit) {
            let wanted = ByteCount.step(above: week.bytes * 1.3).bytes
            return .resize(
                Sizing(
                    dimension: .memory, present: limit, wanted: wanted, reason: "MemoryTight", evidence: week.figures))
        }
        // The history misses the peak that killed a member.
        let least = max(month.bytes * 1.3, Double(kill?.limit ?? 0) * 2, Double(128 << 20))
        return lower(.memory, limit, to: ByteCount.step(above: least).bytes, .heap, month.figures)
    }

    var cpu: Advisor.Opinion {
        guard evidence.isLocal else { return .unknown(Self.notLocal) }
        if let lack = evidence.lack(of: .peakCPU, days: 1) { return .unknown(lack) }
        let limit = evidence.cluster.spec.resources?.cpu
        let busy = evidence.calmHours(of: .peakCPU, days: 1).filter { $0.value >= (limit?.cores ?? .infinity) * 0.85 }
        if let limit, busy.count >= 3, let peak = busy.peak {
            return .resize(
                Sizing(
                    dimension: .cpu, present: limit.millicores, wanted: CPUCount.step(above: peak * 2).millicores,
                    reason: "CPUTight",
                    evidence: "a member used 85 % of its CPU or more in \(busy.count) of the last 24 hours"))
        }
        guard let peak = evidence.hours(of: .peakCPU).peak else { return .unknown("no CPU time was measured") }
        let figures = "the busiest member used at most \((peak * 1000).rounded(.up).whole)m in \(span(.peakCPU, 30))"
        return lower(.cpu, limit?.millicores, to: CPUCount.step(above: peak * 2).millicores, .peakCPU, figures)
    }

    /// The opinion on a limit that is high enough, or is missing.
    private func lower(
        _ dimension: Sizing.Dimension, _ limit: Int64?, to wanted: Int64, _ metric: TrendMetric, _ figures: String
    ) -> Advisor.Opinion {
        if let limit, Double(wanted) > Double(limit) * Self.worthLowering { return .fits(figures) }
        if let lack = evidence.lack(of: metric, days: 7) { return .unknown("\(figures); \(lack)") }
        let reason = dimension.subject.rawValue + (limit == nil ? "Unlimited" : "Unused")
        return .resize(Sizing(dimension: dimension, present: limit, wanted: wanted, reason: reason, evidence: figures))
    }

    /// The time from which a metric is known, within the last days: `the last 3d4h`.
    private func span(_ metric: TrendMetric, _ days: Int) -> String {
        "the last \((evidence.now - (evidence.hours(of: metric, days: days).first?.time ?? evidence.now)).ageText)"
    }
}
