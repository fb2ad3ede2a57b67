import Model

/// Judges whether a cluster may begin its change, and whether a changed one is as well as before.
struct WaveJudge {
    /// The verdict on a changed cluster.
    enum Opinion: Equatable {
        case well
        /// Evidence is missing.
        case unknown(WaveReason)
        /// It is worse than before; `isCertain` if no later probe can show otherwise.
        case worse(WaveReason, isCertain: Bool)
    }

    static let unmeasured: WaveReason = WaveReason("NoEvidence", "the time of its reads is not measured yet")

    let rules: WaveStopRules
    let change: FleetChange
    let now: Timestamp
    /// Whether the rollout is a standing one, so that the change for which a cluster waits is its own.
    var isStanding: Bool = false
    /// By which factor the reads of unchanged clusters are slower than before the wave; at least 1.
    var drift: Double = 1
    /// Whether any unchanged cluster was measured.
    var hasControls: Bool = false

    /// Why a cluster cannot begin now; nil if it can.
    func obstacle(to subject: WaveSubject, takenBy other: String?) -> WaveReason? {
        let cluster = subject.cluster
        if let other {
            return WaveReason(
                "OtherRollout", "\(other.isEmpty ? "an older rollout" : "rollout \(other)") is changing it")
        }
        if cluster.spec.paused { return WaveReason(workOf: cluster) }
        guard cluster.status.phase.isWhole || subject.isStale else {
            let message = cluster.status.conditions[.ready].map { ": \($0.message)" } ?? ""
            return WaveReason("NotRunning", "it is \(cluster.status.phase.rawValue)\(message)")
        }
        if let work = WaveReason(workOf: cluster), !isStanding || work.word != EtcdRollout.waitReason {
            return WaveReason("Busy", isStanding ? work.message : "an earlier change: \(work.message)")
        }
        if let run = subject.runs.first(where: { $0.verdict.severity == .critical }) {
            return WaveReason("NotHealthy", "its inspection \(run.name) has the verdict \(run.verdict.rawValue)")
        }
        return missingEvidence(of: subject, since: nil)
    }

    /// The codes of the findings that count.
    func codes(of subject: WaveSubject) -> [FindingCode] {
        Set(subject.findings.filter { $0.severity > .info }.map(\.code.rawValue)).sorted().map(FindingCode.init)
    }

    /// Judges a changed cluster; its reads count only if the entry has their time from before.
    func opinion(of subject: WaveSubject, _ entry: WaveCluster) -> Opinion {
        let ends = subject.restarts - (entry.restarts ?? 0)
        if ends > 0 {
            let times = ends == 1 ? "once" : "\(ends) times"
            return .worse(WaveReason("MemberEnded", "a member ended unexpectedly \(times)"), isCertain: true)
        }
        if let finding = newFinding(of: subject, entry) {
            let reason = WaveReason("NewFindings", "new finding \(finding.code.rawValue): \(finding.message)")
            return .worse(reason, isCertain: false)
        }
        if let missing = missingEvidence(of: subject, since: entry.changedTime) { return .unknown(missing) }
        if !subject.cluster.status.phase.isWhole {
            return .unknown(WaveReason("NotRunning", "it is \(subject.cluster.status.phase.rawValue)"))
        }
        let opinions = [
            clients(of: subject).opinion(of: entry), backups(of: subject, entry)?.opinion ?? .well,
            speed(of: subject, entry),
        ]
        return opinions.first { if case .worse = $0 { true } else { false } } ?? opinions.first { $0 != .well } ?? .well
    }

    func clients(of subject: WaveSubject) -> ClientJudge { ClientJudge(subject: subject, rules: rules, now: now) }

    func backups(of subject: WaveSubject, _ entry: WaveCluster) -> BackupJudge? {
        BackupJudge(subject, entry, change: change, rules: rules)
    }

    private func speed(of subject: WaveSubject, _ entry: WaveCluster) -> Opinion {
        guard let before = entry.readMicroseconds else { return .well }
        guard let reads = subject.reads.median(after: entry.changedTime, at: now) else {
            return .unknown(Self.unmeasured)
        }
        let expected = Double(before) * drift
        let limit = expected + max(expected * Double(rules.slowerPercent) / 100, rules.slowerBy / .microseconds(1))
        guard Double(reads) > limit else { return .well }
        let others = drift < 1.1 ? "are as fast as before" : "take \(Int(drift * 100) - 100) % longer"
        let message =
            "reads take \(RolloutCheck.text(reads)), and took \(RolloutCheck.text(before)) before the change"
        return .worse(
            WaveReason("Slower", message + (hasControls ? "; those of unchanged clusters \(others)" : "")),
            isCertain: false)
    }

    /// Compares the reads of unchanged clusters with their own from before the wave, and keeps the median factor.
    mutating func calibrate(by controls: [(before: Int64, subject: WaveSubject)]) {
        let factors = controls.compactMap { before, subject in
            subject.reads.median(at: now).map { Double($0) / Double(max(1, before)) }
        }.sorted()
        hasControls = !factors.isEmpty
        drift = hasControls ? max(1, factors[(factors.count - 1) / 2]) : 1
    }

    private func newFinding(of subject: WaveSubject, _ entry: WaveCluster) -> Finding? {
        // What an inspection found while the members restarted is no proof of harm. The soak does not count meanwhile.
        guard !subject.isStale, inspections(of: subject, missing: entry.changedTime).isEmpty else { return nil }
        return subject.findings.first { finding in
            // The backup before an upgrade can be a cluster's first, and only reveals where its backups go.
            finding.severity > .info && finding.code != .backupStorageNotShared
                && !entry.findings.contains(finding.code)
                && !rules.ignoredFindings.contains(finding.code)
        }
    }

    /// The inspections that have not run since a time, or not recently.
    func inspections(of subject: WaveSubject, missing start: Timestamp?) -> [WaveSubject.Run] {
        subject.runs.filter { run in run.time.map { time in start.map { time <= $0 } ?? false } ?? true }
    }

    private func missingEvidence(of subject: WaveSubject, since start: Timestamp?) -> WaveReason? {
        guard !subject.isStale else { return WaveReason("NoEvidence", "its members were not observed recently") }
        if let run = inspections(of: subject, missing: start).first {
            let when = start == nil || run.time == nil ? "recently" : "since the change"
            return WaveReason("NoEvidence", "its \(run.type.rawValue.lowercased()) inspection has not run \(when)")
        }
        // As in the report, a checkup is unknown as soon as one of its checks lacks figures.
        guard let run = subject.runs.first(where: { $0.verdict == .unknown && $0.type != .checkup }) else { return nil }
        return WaveReason("NoEvidence", "its \(run.type.rawValue.lowercased()) inspection has the verdict Unknown")
    }
}

extension WaveSubject {
    /// How often the present members have ended unexpectedly.
    var restarts: Int64 { cluster.status.members.reduce(0) { $0 + $1.restarts } }
}
