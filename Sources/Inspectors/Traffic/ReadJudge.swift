public import Model

/// Joins the last reads that the gateways of a cluster have seen with its keyspace report.
///
/// A prefix is unread only if the record has no gap, and if the members have received no more reads than the gateways
/// and the controller have sent. A client that reads from members less often than the controller is not noticed.
public struct ReadJudge: Sendable {
    /// What the instances of all gateways of a cluster have answered to the order `reads`.
    public struct Gateways: Sendable {
        let reports: [GatewayReport]
        let problem: String?
        let coldAfter: Duration

        /// Creates the facts; `problem` says why the report of an instance is missing.
        public init(reports: [GatewayReport], problem: String?, coldAfter: Duration) {
            (self.reports, self.problem, self.coldAfter) = (reports, problem, coldAfter)
        }
    }

    static let ranges: MetricSeries = RequestKind.range.received
    static let watches: MetricSeries = MetricSeries("etcd_debugging_mvcc_watcher_total")
    /// A longer time without a comparison is a gap.
    private static let longestBreak: Duration = .seconds(3600)

    private let evidence: CheckupEvidence
    private let now: Timestamp

    public init(_ evidence: CheckupEvidence) { (self.evidence, now) = (evidence, evidence.observation.takenAt) }

    /// The report with the use of each prefix, or without it if the cluster has no gateway.
    public func join(_ report: KeyspaceReport) -> KeyspaceReport {
        var report = report
        report.reads = evidence.gateways.map { reads($0, after: report.reads?.comparison) }
        let seen = (evidence.gateways?.reports ?? []).flatMap { $0.reads?.prefixes ?? [] }
        for (index, prefix) in report.prefixes.enumerated() {
            (report.prefixes[index].use, report.prefixes[index].lastRead) = (nil, nil)
            guard let reads = report.reads, !prefix.prefix.isEmpty else { continue }
            let names = Self.keys(of: prefix.prefix)
            let own = seen.filter { entry in
                names.contains { entry.isWide ? $0.starts(with: entry.prefix.bytes) : $0 == entry.prefix.bytes }
            }
            let (read, watched) = (own.compactMap(\.read).max(), own.compactMap(\.watched).max())
            func isRecent(_ time: Timestamp?) -> Bool { time.map { now - $0 < reads.coldAfter } ?? false }
            let quiet: PrefixUse = !reads.message.isEmpty ? .unknown : isRecent(watched) ? .onlyWatched : .unread
            (report.prefixes[index].use, report.prefixes[index].lastRead) = (isRecent(read) ? .read : quiet, read)
        }
        return report
    }

    private func reads(_ gateways: Gateways, after earlier: ReadComparison?) -> KeyspaceReads {
        var reads = KeyspaceReads()
        (reads.time, reads.coldAfter, reads.comparison) = (now.wholeSeconds, gateways.coldAfter, earlier)
        let starts = gateways.reports.compactMap { $0.reads?.since }
        guard gateways.problem == nil, starts.count == gateways.reports.count, let recorded = starts.max() else {
            reads.message = gateways.problem ?? "the gateway has no record of reads"
            return reads
        }
        let counts = evidence.readings.compactMap { reading in
            reading.metrics[Self.ranges].flatMap { Int64(exactly: $0) }.map { (reading.name, $0) }
        }
        guard !counts.isEmpty, counts.count == evidence.observation.members.count else {
            reads.message = "not every member sent its /metrics, so clients that bypass the gateway cannot be noticed"
            return reads
        }
        let comparison = compare(Dictionary(counts) { first, _ in first }, gateways, earlier)
        let since = max(recorded, comparison.since)
        (reads.comparison, reads.since) = (comparison, since)
        guard now - since < gateways.coldAfter else { return reads }
        reads.message =
            since == comparison.bypassTime
            ? "clients read from the members without the gateway, last noticed at \(since)"
            : "all reads are known only since \(since), which is less than \(gateways.coldAfter.ageText)"
        return reads
    }

    private func compare(_ counts: [String: Int64], _ gateways: Gateways, _ earlier: ReadComparison?) -> ReadComparison
    {
        var comparison = earlier ?? ReadComparison()
        (comparison.time, comparison.members) = (now.wholeSeconds, counts)
        comparison.gateways = gateways.reports.reduce(0) { $0 &+ ($1.reads?.ranges ?? 0) }
        var isBypassed = hasOtherWatches(gateways)
        if let earlier, comparison.gateways >= earlier.gateways, now >= earlier.time,
            gateways.reports.allSatisfy({ $0.startTime.map { $0 < earlier.time } ?? true })
        {
            let seconds = max(1, (now - earlier.time).seconds)
            // A member that has restarted counts from 0.
            let received = counts.reduce(0.0) { sum, count in
                sum
                    + (earlier.members[count.key].map { Double(count.value >= $0 ? count.value - $0 : count.value) }
                        ?? 0)
            }
            let passed = Double(comparison.gateways - earlier.gateways)
            // The controller probes members and shows keys, and the two counters are read seconds apart.
            let interval = evidence.cluster?.spec.inspections.health.interval ?? .seconds(10)
            let own = Double(counts.count) * seconds * (2 / max(1, min(30, interval.seconds))) + 100
            let tolerance: Double = 1.02 + 3 / seconds
            if received > passed * tolerance + own { isBypassed = true }
        } else if earlier.map({ now - $0.time > Self.longestBreak }) ?? true {
            comparison.since = now.wholeSeconds
        }
        if isBypassed { (comparison.since, comparison.bypassTime) = (now.wholeSeconds, now.wholeSeconds) }
        return comparison
    }

    /// Whether the members have more watches than the gateways; the change log and a migration have their own.
    private func hasOtherWatches(_ gateways: Gateways) -> Bool {
        let all = evidence.readings.reduce(0) { $0 + max(0, $1.metrics[Self.watches] ?? 0) }
        return all > Double(gateways.reports.reduce(0) { $0 &+ $1.watches }) * 1.05 + 3
    }

    /// The keys that a name in a report can stand for; a key can contain the text `\xNN` itself.
    private static func keys(of name: String) -> [[UInt8]] {
        var (bytes, rest) = ([UInt8](), Array(name.utf8)[...])
        while let first = rest.first {
            let digits = rest.starts(with: "\\x".utf8) ? rest.dropFirst(2).prefix(2) : []
            let byte = digits.count == 2 ? UInt8(String(decoding: digits, as: UTF8.self), radix: 16) : nil
            bytes.append(byte ?? first)
            rest = rest.dropFirst(byte == nil ? 1 : 4)
        }
        return [Array(name.utf8), bytes]
    }
}
