import Model

extension FindingCode {
    /// Old revisions are removed by two owners with different rules.
    static let compactionDoubled: FindingCode = "CompactionDoubled"
}

/// Finds clusters whose old revisions no owner removes, or two owners remove.
///
/// An owner is etcd itself, `spec.maintenance`, or a client such as a Kubernetes API server. No setting shows a client,
/// so the check judges by the compactions that the members count.
struct CompactionCheck: Check {
    let name: String = "compaction"
    let summary: String = "old revisions that nothing removes, or that two owners remove"
    let limits: [CheckLimit] = [
        CheckLimit("revisions", 10000, 1...1_000_000_000, "no finding if the cluster keeps fewer revisions"),
        CheckLimit("hours", 26, 0...8760, "a finding if no rule is set and nothing was removed for this time"),
    ]
    let series: [MetricSeries] = [Self.compacted, Self.compactions, .processStart]
    /// The counter is judged since the start of the member.
    let comparesCounters: Bool = false

    /// The revision of the last compaction; -1 if there was none.
    static let compacted: MetricSeries = MetricSeries("etcd_debugging_mvcc_compact_revision")
    static let compactions: MetricSeries = MetricSeries(
        "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count")

    /// How etcd compacts by itself.
    private enum Automatic {
        case periodic(Duration)
        case revisions(Double)

        /// Reads the flags; a period without a unit is in hours.
        init?(_ flags: [String: String]) {
            guard let text = flags["auto-compaction-retention"] else { return nil }
            let number = Int32(text).map { Double($0) }
            if flags["auto-compaction-mode"] == "revision" {
                guard let number, number > 0 else { return nil }
                self = .revisions(number)
            } else {
                guard let time = number.map({ Duration.seconds($0 * 3600) }) ?? Duration(goText: text), time > .zero
                else { return nil }
                self = .periodic(time)
            }
        }
    }

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        // The member that has run longest has counted most.
        let readings = evidence.readings.filter { $0[Self.compacted] != nil }
        guard let oldest = readings.max(by: { evidence.uptime(of: $0) ?? 0 < evidence.uptime(of: $1) ?? 0 }),
            let compacted = oldest[Self.compacted], !evidence.samples.isEmpty
        else {
            return evidence.readings.isEmpty || evidence.samples.isEmpty
                ? .unknown(evidence.metricsFailure) : .notApplicable("the members do not report their compactions")
        }
        let kept = max(Double(evidence.revision) - max(compacted, 0), 0)
        let automatic = evidence.observation.members.lazy.compactMap { evidence.flags(of: $0).flatMap(Automatic.init) }
            .first
        let owners = [
            automatic.map { _ in "etcd (--auto-compaction-retention)" },
            evidence.cluster?.spec.maintenance?.compaction.map { _ in "the controller (spec.maintenance.compaction)" },
        ].compactMap(\.self)
        let message =
            "\(kept.whole.counted("revision is", "revisions are")) kept"
            + (owners.isEmpty ? "" : "; \(owners.listed) removes older ones")
        guard !owners.isEmpty else { return CheckOpinion(message, missing(oldest, kept: kept, evidence, limits)) }
        let all = owners + (owners.count == 1 && hasClient(oldest, kept: kept, automatic, evidence) ? ["a client"] : [])
        guard all.count > 1 else { return CheckOpinion(message) }
        let end: Remedy =
            if automatic == nil || owners.count > 1, let metadata = evidence.cluster?.metadata {
                "run \(metadata.patchCommand(Self.withoutRule(evidence.cluster?.spec.maintenance)))"
            } else if let command = evidence.remedies.patch(Self.withoutFlags) {
                "run \(command)"
            } else {
                "restart the members, one after the other, without --auto-compaction-retention"
            }
        let finding = Finding(
            .compactionDoubled, .info,
            "\(all.listed) both remove old revisions; the shorter rule decides, so clients cannot rely on the longer one",
            remedy:
                "Keep one owner. A Kubernetes API server compacts every 5 minutes. To leave it to \(owners.count > 1 ? "etcd" : "the client"), \(end)."
        )
        return CheckOpinion("\(kept.whole.counted("revision is", "revisions are")) kept", [finding])
    }

    private static let withoutFlags: Value = ["args": ["auto-compaction-retention": nil, "auto-compaction-mode": nil]]

    /// The patch that removes the rule; `spec.maintenance` must not stay without any rule.
    private static func withoutRule(_ maintenance: ClusterMaintenance?) -> Value {
        ["spec": ["maintenance": maintenance?.defragmentation == nil ? .null : ["compaction": nil]]]
    }

    private func missing(
        _ reading: CheckupEvidence.Reading, kept: Double, _ evidence: CheckupEvidence, _ limits: CheckLimits
    ) -> [Finding] {
        var seconds = reading[Self.compactions] == 0 ? evidence.uptime(of: reading) : nil
        // A database that was never compacted shows more than the life of a process.
        if reading[Self.compacted] ?? 1 <= 0, let creation = evidence.cluster?.metadata.creationTimestamp {
            seconds = max(seconds ?? 0, (evidence.observation.takenAt - creation).seconds)
        }
        guard let seconds, seconds >= limits["hours"] * 3600, seconds < 1e10, kept >= limits["revisions"] else {
            return []
        }
        let rule: Value = ["spec": ["maintenance": ["compaction": ["keep": "1h"]]]]
        let remedy: Remedy =
            evidence.cluster.map { "To keep the revisions of one hour, run \($0.metadata.patchCommand(rule))." }
            ?? "Restart the members, one after the other, with --auto-compaction-retention=1h."
        return [
            Finding(
                .compactionMissing, .info,
                "no old revision was removed for at least \(Duration.seconds(seconds).ageText), and \(kept.whole) are "
                    + "kept; the database grows with every write until it reaches its quota", remedy: remedy)
        ]
    }

    /// Whether more is removed than the one known owner explains; a single compaction by hand does not count.
    private func hasClient(
        _ reading: CheckupEvidence.Reading, kept: Double, _ automatic: Automatic?, _ evidence: CheckupEvidence
    ) -> Bool {
        guard let compacted = reading[Self.compacted] else { return false }
        let hasMoved = reading.earlier?[Self.compacted].map { $0 < compacted } ?? false
        switch automatic {
        case .periodic(let time):
            // etcd compacts once in its period, and every hour if that is longer.
            guard let count = reading[Self.compactions], let uptime = evidence.uptime(of: reading) else { return false }
            return count > 2 * uptime / min(time.seconds, 3600) + 5 && (hasMoved || reading.earlier == nil)
        case .revisions(let count): return hasMoved && kept < count / 2
        case nil: return hasMoved && compacted > Double(evidence.cluster?.status.maintenance?.compactedRevision ?? 0)
        }
    }
}
