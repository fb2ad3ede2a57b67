import Model

extension FindingCode {
    /// Watchers stay behind, so their clients see old data, and their events fill the memory of a member.
    static let watchersSlow: FindingCode = "WatchersSlow"
}

/// Finds watchers that stay behind.
///
/// etcd also calls a watcher slow while it catches up from an old revision. Its client then reads the events at once, so
/// none are pending.
struct WatchCheck: Check {
    let name: String = "watches"
    let summary: String = "watchers that stay behind, and events that their clients do not read"
    let causedByWork: Set<FindingCode> = [.watchersSlow]
    let limits: [CheckLimit] = [
        CheckLimit("slowWatchers", 1000, 1...100_000_000, "a warning if so many watchers stay behind"),
        CheckLimit(
            "pendingEvents", 100, 1...1_000_000_000,
            "a warning if so many events stay unread while a watcher is behind, or a hundred times as many"),
    ]
    let series: [MetricSeries] = [Self.slow, Self.pending, ReadJudge.watches]

    static let slow: MetricSeries = MetricSeries("etcd_debugging_mvcc_slow_watcher_total")
    /// The events in the queues of the streams; a watcher falls behind when 128 answers fill its queue.
    static let pending: MetricSeries = MetricSeries("etcd_debugging_mvcc_pending_events_total")

    func seesSigns(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> Bool {
        evidence.readings.contains { Self.isBehind($0.metrics, evidence, limits) }
    }

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let readings: [CheckupEvidence.Reading] = evidence.readings.filter { $0[Self.slow] != nil }
        guard !readings.isEmpty else { return .unknown(evidence.metricsFailure) }
        let behind: [CheckupEvidence.Reading] = readings.filter { reading in
            guard Self.isBehind(reading.metrics, evidence, limits) else { return false }
            // A checkup confirms its findings in the next round, so clear figures need no earlier one.
            let isClear: Bool =
                reading[Self.slow] ?? 0 >= limits["slowWatchers"]
                && reading[Self.pending] ?? 0 >= limits["pendingEvents"]
            return isClear && evidence.cluster != nil
                || reading.earlier.map { Self.isBehind($0, evidence, limits) } ?? false
        }
        func sum(_ series: MetricSeries, of readings: [CheckupEvidence.Reading]) -> Int64 {
            readings.compactMap { $0[series] }.reduce(0, +).whole
        }
        let message: String =
            "watchers: \(sum(ReadJudge.watches, of: readings)), slow: \(sum(Self.slow, of: readings)), "
            + "pending events: \(sum(Self.pending, of: readings))"
        guard !behind.isEmpty else { return CheckOpinion(message) }
        let names: [String] = behind.map(\.name)
        let finding: Finding = Finding(
            .watchersSlow, .warning, members: names,
            "watches at \(names.listed) do not keep up, with \(sum(Self.slow, of: behind).counted("slow watcher")) and "
                + "\(sum(Self.pending, of: behind).counted("pending event")); their clients see old data, and etcd "
                + "needs more memory and writes more slowly",
            remedy: """
                Run `ss --tcp --numeric` on the machine of \(names.listed): a client that does not read has a large \
                Send-Q. Otherwise look for a client that hangs or opens ever more watches. Restart that client.
                """)
        return CheckOpinion(message, [finding])
    }

    private static func isBehind(_ metrics: MetricReading, _ evidence: CheckupEvidence, _ limits: CheckLimits) -> Bool {
        let watchers: Double = metrics[slow] ?? 0
        let events: Double = evidence.edge(limits["pendingEvents"], of: .watchersSlow)
        return watchers >= evidence.edge(limits["slowWatchers"], of: .watchersSlow)
            || metrics[pending] ?? 0 >= (watchers >= 1 ? events : events * 100)
    }
}
