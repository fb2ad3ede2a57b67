public import Model

/// Judges whether the members of a cluster hold the same keys, users and leases.
///
/// The procedure never blames a healthy member. Revisions are compared between two linearizable reads. Key counts and
/// hashes are compared at one revision, and only above equal compact revisions. A difference must be seen twice, and
/// `MajorityVerdict` decides who is wrong. Lagging, diverged and unknown are separate verdicts.
public struct ConsistencyInspector: Inspector {
    public static let type = InspectionType.consistency
    private let thresholds: InspectionThresholds
    private let cluster: EtcdCluster?
    /// The user of a check without a record.
    package var login: CommandLogin?

    /// Creates an inspector.
    ///
    /// - Parameters:
    ///   - thresholds: The limits of the inspection.
    ///   - cluster: The cluster's record, for the commands in remedies; nil if the cluster is checked without one.
    public init(thresholds: InspectionThresholds, cluster: EtcdCluster? = nil) {
        self.thresholds = thresholds
        self.cluster = cluster
    }

    public func inspect(_ observation: ConsistencyObservation) -> Judgement {
        let remedies = Remedies(
            cluster: cluster,
            members: observation.members.map {
                .init(name: $0.name, endpoint: $0.endpoint, id: $0.id, peerURLs: $0.peerURLs)
            }, login: login)
        guard !observation.members.isEmpty else {
            return .unobserved(
                observation.membershipProblem?.message ?? "no member is known",
                remedy: remedies.correctEndpoints)
        }
        let comparison = Comparison(of: observation)
        let majority: MajorityVerdict = MajorityVerdict(of: observation)
        var findings = identityFindings(observation, remedies) + membershipFindings(observation, remedies)
        findings += majority.findings(remedies)
        let inventories = InventoryComparison(of: observation)
        findings += lagFindings(observation)
        if !findings.contains(where: { $0.severity == .critical }), let hint = comparison.hint { findings.append(hint) }
        let unhashed = comparison.uncompared
        let differing: [String] = findings.filter { $0.severity == .critical }.flatMap(\.members)
        let uncompared =
            (unhashed + inventories.uncompared.filter { one in !unhashed.contains { $0.name == one.name } })
            .filter { !differing.contains($0.name) }
        let remedy = observation.isRefused ? remedies.correctAccess : remedies.restoreComparison
        if uncompared.count == observation.members.count, let first = uncompared.first {
            findings.append(
                Finding(
                    .notCompared, .warning, members: uncompared.map(\.name),
                    "no member was compared: \(first.reason)", remedy: remedy))
        } else {
            findings += uncompared.map { name, reason in
                Finding(
                    .notCompared, .warning, members: [name], "\(name) was not compared: \(reason)",
                    remedy: remedy)
            }
        }
        let verdict = verdict(findings)
        // The verdict is about the voting members: it decides whether they may be changed.
        findings += comparison.findings(onLearnersIn: observation.counts.last ?? observation.rounds.last, of: cluster)
        // Whatever explains a missing member, its data is unknown.
        let work = PlannedWork(on: cluster, at: observation.takenAt)
        if let work, observation.deferral != nil, observation.troubledMember == work.member {
            // The other members are spared because of the planned work.
            for index in findings.indices where findings[index].code == .notCompared {
                findings[index].severity = .info
            }
        }
        return Judgement(
            verdict: verdict, message: message(verdict, comparison, findings),
            findings: findings.map { work?.explaining($0) ?? $0 }.sorted { $1.severity < $0.severity },
            evidence: observation.members.indices.map { evidence(of: $0, in: observation, majority, findings) })
    }

    private func verdict(_ findings: [Finding]) -> Verdict {
        if findings.contains(where: { $0.severity == .critical }) { return .diverged }
        if findings.contains(where: { $0.code == .memberLags }) { return .lagging }
        return findings.contains { $0.severity == .warning } ? .unknown : .consistent
    }

    private func message(_ verdict: Verdict, _ comparison: Comparison, _ findings: [Finding]) -> String {
        if verdict == .consistent {
            let members = comparison.compared == 1 ? "1 member" : "\(comparison.compared) members agree"
            let earlier: String? = comparison.earlierTime.map {
                "the values of \(comparison.compared.counted("member")) were last compared at \($0), and were equal"
            }
            return "\(earlier ?? members) at revision \(comparison.revision.map { String($0) } ?? "?")"
                + [comparison.evidence.map { "evidence: \($0)" }, comparison.waiting].compactMap {
                    $0.map { "; \($0)" }
                }.joined()
        }
        return findings.max { $0.severity < $1.severity }?.message ?? "the members were not compared"
    }

    private func identityFindings(_ observation: ConsistencyObservation, _ remedies: Remedies) -> [Finding] {
        let byCluster = Dictionary(grouping: observation.members, by: \.clusterID)
            .filter { $0.key != nil }
        guard byCluster.count > 1 else { return [] }
        let groups = byCluster.map { id, members in
            "\(id?.text ?? "?") (\(members.map(\.name).listed))"
        }.sorted()
        return [
            Finding(
                .differentClusters, .critical, "the members belong to different clusters: \(groups.listed)",
                remedy: "\(remedies.correctEndpoints) \(Remedies.emptyStart)")
        ]
    }

    private func membershipFindings(_ observation: ConsistencyObservation, _ remedies: Remedies) -> [Finding] {
        var findings: [Finding] = []
        if let problem = observation.membershipProblem,
            observation.members.contains(where: { $0.samples.contains { $0.answer != nil } })
        {
            findings.append(
                Finding(
                    .membershipUncertain, .warning, "the list of members may be incomplete: \(problem)",
                    remedy: remedies.compareMemberLists))
        }
        // Lists differ briefly while a member is added or removed, so a difference is a warning and no divergence.
        let lists = Set(observation.members.compactMap { $0.memberIDs.answer?.sorted() })
        if lists.count > 1 {
            findings.append(
                Finding(
                    .memberListsDiffer, .warning, "the members report \(lists.count) different member lists",
                    remedy: "Wait if a member is being added or removed. Otherwise: \(remedies.compareMemberLists)"))
        }
        return findings
    }

    private func lagFindings(_ observation: ConsistencyObservation) -> [Finding] {
        let voters = observation.members
        return voters.compactMap { member in
            let lags = zip(member.samples.indices, member.samples).compactMap { index, sample -> Int64? in
                guard let own = sample.answer else { return nil }
                let newest = voters.compactMap { other in
                    index < other.samples.count ? other.samples[index].answer?.raftIndex : nil
                }.max()
                return newest.map { Int64(clamping: $0) - Int64(clamping: own.raftAppliedIndex) }
            }
            guard lags.count == member.samples.count, let least = lags.min(), least > thresholds.lag else { return nil }
            return Finding(
                .memberLags, .warning, members: [member.name],
                "\(member.name) is \(least) raft entries behind; the limit is \(thresholds.lag)",
                remedy:
                    "Check the disk and the network of \(member.name). It catches up by itself if both are fast enough."
            )
        }
    }

    /// A time in whole milliseconds, rounded up.
    private static func text(_ time: Duration) -> String { "\(Int64((time / .milliseconds(1)).rounded(.up)))ms" }

    private func evidence(
        of index: Int, in observation: ConsistencyObservation, _ majority: MajorityVerdict, _ findings: [Finding]
    ) -> MemberEvidence {
        let member = observation.members[index]
        var figures: [String: String] = [:]
        if let bracket = observation.brackets.last, index < bracket.members.count {
            figures["linearizableRevision"] = bracket.members[index].answer.map { String($0) }
        }
        if let round = observation.rounds.last {
            figures["comparedRevision"] = String(round.revision)
            figures["comparedAt"] = observation.comparedAt?.wholeSeconds.description
            figures["keys"] = round.keys[index].answer.map { String($0) }
            if round.source != .backups {
                figures["hash"] = round.hashes[index].answer.map { String($0.hash) }
                figures["compactRevision"] = round.hashes[index].answer.map { String($0.compactRevision) }
            }
            if round.keys[index].failure == nil, round.hashes[index].failure == nil {
                figures[ComparisonSource.figure] = round.source.rawValue
            }
        }
        if figures["keys"] == nil || !observation.counts.isEmpty {
            figures["keysNow"] = (observation.counts.last?.keys[index].answer ?? member.gauges?.keys).map { String($0) }
        }
        figures[HeldTime.totalFigure] = member.held.map { Self.text($0.total) }
        figures[HeldTime.longestFigure] = member.held.map { Self.text($0.longest) }
        if let sample = member.samples.last?.answer {
            figures["raftAppliedIndex"] = String(sample.raftAppliedIndex)
        }
        let own = findings.filter { $0.members.contains(member.name) }
        let verdict: Verdict =
            if own.contains(where: { $0.severity == .critical }) {
                .diverged
            } else if own.contains(where: { $0.code == .memberLags }) {
                .lagging
            } else if own.isEmpty, majority.trusted.contains(index) {
                .consistent
            } else {
                .unknown
            }
        let agreement: String = observation.isCarried ? "agreed at the last comparison" : "agrees"
        var evidence: MemberEvidence = MemberEvidence(
            member: member.name, id: member.id, endpoint: member.endpoint, verdict: verdict, figures: figures,
            message: own.first?.message ?? (verdict == .consistent ? agreement : "not compared"))
        evidence.group = majority.groups.firstIndex { $0.contains(index) }.map { $0 + 1 }
        if majority.outvoted.contains(index) { evidence.outvote() }
        return evidence
    }
}

extension ConsistencyObservation {
    /// Whether a member rejected the user or the certificate, for example for a HashKV, which needs the role root.
    fileprivate var isRefused: Bool {
        var failures = members.compactMap { $0.samples.last?.failure }
        failures += rounds.last.map { $0.hashes.compactMap(\.failure) + $0.keys.compactMap(\.failure) } ?? []
        failures += counts.last?.keys.compactMap(\.failure) ?? []
        failures += brackets.last.map { ($0.before + $0.members).compactMap(\.failure) } ?? []
        failures += inventories.flatMap { $0.members.compactMap(\.failure) }
        return failures.contains { $0.failureClass == .refused }
    }
}
