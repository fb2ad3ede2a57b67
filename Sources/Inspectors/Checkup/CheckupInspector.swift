public import Model

/// Judges one gathering of evidence by every check of the catalogue.
public struct CheckupInspector: Sendable {
    private let settings: [String: CheckSettings]
    private let catalogue: [any Check]

    public init(settings: [String: CheckSettings] = [:], catalogue: [any Check] = CheckCatalogue.all) {
        self.settings = settings
        self.catalogue = catalogue
    }

    /// Judges evidence, and decides with the memory of earlier rounds which findings are reported.
    ///
    /// - Parameters:
    ///   - evidence: The evidence.
    ///   - memory: What earlier rounds found; it takes over this round.
    ///   - earlier: The findings that were reported last.
    ///   - isRequested: Whether a user asked for this round, and wants to see everything that it found.
    /// - Returns: The judgement with the result of each check.
    public func inspect(
        _ evidence: CheckupEvidence, _ memory: inout CheckupMemory, earlier: [Finding] = [], isRequested: Bool = false
    ) -> Judgement {
        let members = evidence.observation.members
        // A member whose certificate has expired shows nothing but this certificate.
        guard
            members.contains(where: {
                $0.status.answer != nil || $0.metrics.answer != nil || $0.clientCertificate.answer != nil
            })
        else {
            let reason = members.lazy.compactMap { ($0.status.failure ?? $0.metrics.failure)?.message }.first
            // The health inspection reports members that do not answer.
            return Judgement(
                verdict: .unknown, message: "no member answered" + (reason.map { ": \($0)" } ?? ""), findings: earlier)
        }
        var evidence = evidence
        evidence.earlier = memory.baseline
        memory.recall(earlier)
        memory.note(evidence, isDisturbed: evidence.work != nil)
        evidence.past = memory
        let pause = evidence.pause(after: memory.workTime)
        memory.isPaused = pause != nil
        memory.keep(evidence.observation)
        var (results, found): ([CheckResult], [Finding]) = ([], [])
        var (paused, steady, inapplicable): (Set<String>, Set<String>, Set<String>) = ([], [], [])
        // The checks whose findings close with one round that does not find them.
        var decisive: Set<String> = []
        let hasWindow =
            evidence.earlier.map { evidence.observation.takenAt - $0.takenAt >= CheckupMemory.shortestWindow } ?? false
        for check in catalogue where settings[check.name]?.enabled ?? true {
            // After a repair, a user wants to see the present state, which needs no earlier round.
            let isWanted = isRequested && !check.comparesCounters
            if isWanted || isRequested && hasWindow { decisive.insert(check.name) }
            if let pause = isWanted ? evidence.pause(after: nil) : pause, !check.isSteady {
                paused.insert(check.name)
                results.append(CheckResult(name: check.name, verdict: .unknown, message: pause))
                continue
            }
            if check.isSteady { steady.insert(check.name) }
            let opinion = check.judge(evidence, CheckLimits(of: check, settings[check.name]))
            // Without its evidence, a check neither confirms nor clears its findings.
            if !opinion.clearsFindings { paused.insert(check.name) }
            if !opinion.applies { inapplicable.insert(check.name) }
            results.append(
                CheckResult(
                    name: check.name, verdict: opinion.isUnknown ? .unknown : .healthy, message: opinion.message))
            found += opinion.findings.map { finding in
                var finding = finding
                finding.check = check.name
                return finding
            }
        }
        let enabled = Set(results.map(\.name))
        let codes = Set(found.map(\.code))
        let findings = memory.settle(
            found, earlier: earlier.filter { enabled.contains($0.check) }, isRequested: isRequested
        ) { finding in
            // Missing evidence keeps earlier findings open, but does not delay what one round proves.
            if steady.contains(finding.check), codes.contains(finding.code) { return .atOnce }
            // A repetition is its own confirmation.
            if finding.code == .leaderChanges, codes.contains(finding.code) { return .atOnce }
            if paused.contains(finding.check) || evidence.cannotClear(finding) { return .kept }
            if CheckCatalogue.passing.contains(finding.code), !codes.contains(finding.code) { return .atOnce }
            return steady.contains(finding.check) || decisive.contains(finding.check) ? .atOnce : .confirmed
        }
        for index in results.indices where findings.contains(where: { $0.check == results[index].name }) {
            let own = findings.filter { $0.check == results[index].name }
            if own.contains(where: { $0.severity > .info }) { results[index].verdict = .degraded }
        }
        // If no check applies, nothing was judged, and the reasons of all of them count.
        let applicable = results.filter { !inapplicable.contains($0.name) }
        var judgement = summary(of: applicable.isEmpty ? results : applicable, findings)
        judgement.evidence = evidence.figures(findings: judgement.findings)
        judgement.checks = results
        return judgement
    }

    /// Judges a cluster without earlier rounds, from two observations.
    ///
    /// The counters since the members started hide trouble that has just begun. Those between the observations show it.
    ///
    /// - Parameters:
    ///   - evidence: The evidence, with the second observation.
    ///   - first: The first observation.
    /// - Returns: The judgement since the members started, with all findings of both observations.
    public func inspect(_ evidence: CheckupEvidence, since first: CheckupObservation) -> Judgement {
        var memory = CheckupMemory()
        let before = inspect(CheckupEvidence(first), &memory, isRequested: true).findings
        var recent = inspect(evidence, &memory, earlier: before, isRequested: true).findings
        let time = (evidence.observation.takenAt - first.takenAt).figure
        for index in recent.indices { recent[index].message += "; seen in the last \(time)" }
        // Without a baseline, the counters since the start are judged; what they show too gets their figures.
        var fresh = CheckupMemory()
        var judgement = inspect(evidence, &fresh, earlier: recent, isRequested: true)
        for index in judgement.findings.indices { judgement.findings[index].isUnconfirmed = false }
        return judgement
    }

    /// Whether anything has happened since the first observation that a longer watch could turn into a finding.
    package func seesSigns(in evidence: CheckupEvidence, since first: CheckupObservation) -> Bool {
        var evidence: CheckupEvidence = evidence
        evidence.earlier = first
        return catalogue.contains { check in
            check.comparesCounters && check.seesSigns(evidence, CheckLimits(of: check, settings[check.name]))
        }
    }

    /// Sums up the checks that apply; if one of them could not judge, the checkup cannot call the cluster fine.
    private func summary(of results: [CheckResult], _ findings: [Finding]) -> Judgement {
        let sorted = findings.enumerated().sorted {
            ($1.element.severity, $0.offset) < ($0.element.severity, $1.offset)
        }.map(\.element)
        let unknown = results.filter { $0.verdict == .unknown }.map(\.name)
        let hinted = results.filter { result in
            result.verdict == .healthy && findings.contains { $0.check == result.name }
        }.map(\.name)
        let quiet = results.count - unknown.count - hinted.count
        var message = "\(quiet) of \(results.count.counted("check")) found no trouble"
        if !hinted.isEmpty { message += "; for information: \(hinted.joined(separator: ", "))" }
        if !unknown.isEmpty { message += "; not judged: \(unknown.joined(separator: ", "))" }
        let worst = sorted.first { $0.severity > .info }
        return Judgement(
            verdict: worst != nil ? .degraded : unknown.isEmpty ? .healthy : .unknown,
            message: worst?.message ?? message, findings: sorted)
    }
}

extension CheckupEvidence {
    /// The change of members during which checks rest; nil if there is none.
    var work: String? { cluster?.work(at: observation.takenAt) }

    var workEnd: Timestamp? { cluster?.workEnd }

    /// Whether evidence is missing that could show that a finding is over.
    func cannotClear(_ finding: Finding) -> Bool {
        // The history of sizes begins with the controller.
        if finding.code == .quotaFillsUp, QuotaCheck.growth(past.space) == nil {
            guard let since = finding.since, let first = past.space.first, since > first.time else { return true }
        }
        if finding.code == .prefixHot, writes.failure != nil { return true }
        // Machines and certificates are judged without these answers of the members.
        guard let check = CheckCatalogue.check(named: finding.check), !check.isSteady, !(check is HostCheck) else {
            return false
        }
        // The size of a database is in the Status, and any member shows the quota.
        let needsStatus = check.series.isEmpty || check is QuotaCheck
        return observation.members.contains { member in
            let isMissing = needsStatus ? member.status.answer == nil : member.metrics.answer == nil
            return isMissing && !member.isMisdirected && finding.members.contains(member.name)
        }
    }

    /// Why checks of moving figures rest now; nil if they can judge.
    ///
    /// A problem that the health inspection reports, such as a missing leader, slows down everything else: one cause
    /// gives one message.
    func pause(after workTime: Timestamp?) -> String? {
        if let work { return "not judged: \(work)" }
        if let workTime, let earlier, workTime >= earlier.takenAt {
            return "not judged: members were changed since the last round"
        }
        let samples = samples.map(\.status)
        if !samples.isEmpty, samples.allSatisfy({ $0.leader == .noMember }) {
            return "not judged: the cluster has no leader"
        }
        if let alarm = samples.flatMap(\.alarms).first {
            return "not judged: the alarm \(alarm.kind.rawValue) is raised"
        }
        return nil
    }

    /// The most useful figures of each member.
    func figures(findings: [Finding]) -> [MemberEvidence] {
        let readings = readings
        return observation.members.map { member in
            var figures: [String: String] = [:]
            if let reading = readings.first(where: { $0.member == member }) {
                figures["fsync"] = LatencyCheck.fsync.window(of: reading)?.p99?.secondsFigure
                figures["commit"] = LatencyCheck.commit.window(of: reading)?.p99?.secondsFigure
                figures["openFiles"] = reading[SkewCheck.files].map { String($0.whole) }
                // A quota that is switched off is negative.
                figures["quota"] = reading[QuotaCheck.quota].flatMap { Int64(exactly: $0) }
                    .flatMap { $0 > 0 ? ByteCount($0).description : nil }
            }
            figures["certificateExpires"] = member.firstExpiry?.description
            let own = findings.first { $0.severity > .info && $0.members.contains(member.name) }
            let failure = member.metrics.failure ?? member.status.failure
            return MemberEvidence(
                member: member.name, endpoint: member.endpoint,
                verdict: own != nil ? .degraded : member.metrics.answer != nil ? .healthy : .unknown, figures: figures,
                message: own?.message ?? failure?.message ?? "")
        }
    }
}
