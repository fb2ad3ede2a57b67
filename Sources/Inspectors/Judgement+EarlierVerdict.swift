public import Model

extension Judgement {
    /// The end of a finding that the newest comparison neither confirms nor refutes.
    private static let unsettled = "not compared since"

    /// The judgement, with the differences of an earlier judgement that are still open.
    ///
    /// A member keeps the verdict Diverged until a comparison shows that it agrees, or until it leaves the cluster.
    /// A failed or missing comparison does not clear it. Without a majority, a member is not disputed only because it
    /// differs from an outvoted one. Each member also keeps its last agreement.
    ///
    /// - Parameters:
    ///   - evidence: The earlier judgement's evidence for each member.
    ///   - findings: The earlier judgement's findings.
    /// - Returns: This judgement, or one with the verdict Diverged.
    public func keepingVerdict(of evidence: [MemberEvidence], _ findings: [Finding]) -> Judgement {
        let earlier: MemberVerdict = MemberVerdict(evidence)
        guard !earlier.differing.isEmpty || evidence.contains(where: { $0.agreement != nil }) else { return self }
        var result = self
        if self.evidence.isEmpty { result.evidence = evidence.map { $0.asUnknown(message) } }
        for (index, new) in result.evidence.enumerated() where new.verdict != .consistent {
            result.evidence[index].agreement = evidence.first(where: new.isOf)?.agreement
        }
        let excused: Set<String> = excused(by: earlier.outvoted)
        for (index, new) in result.evidence.enumerated() where new.group != nil && !excused.isEmpty {
            if excused.contains(new.member) {
                (result.evidence[index].verdict, result.evidence[index].group) = (.unknown, nil)
            } else if earlier.outvoted.contains(where: new.isOf) {
                result.evidence[index].outvote()
            }
        }
        // A majority that agrees ends the groups, also for their members that are away.
        let lasting: [MemberEvidence] =
            MemberVerdict(result.evidence).hasMajority ? earlier.outvoted : earlier.differing
        var open: [MemberEvidence] = []
        for index in result.evidence.indices {
            let new = result.evidence[index]
            guard new.verdict == .unknown || new.verdict == .lagging,
                let old = lasting.first(where: { $0.isOf(new) })
            else { continue }
            open.append(old)
            if !old.id.isEmpty { result.evidence[index].id = old.id }
            (result.evidence[index].verdict, result.evidence[index].group) = (.diverged, old.group ?? 1)
            if earlier.outvoted.contains(old) { result.evidence[index].outvote() }
            result.evidence[index].message = "held different data; \(Self.unsettled): \(new.message)"
        }
        guard !open.isEmpty else { return result }
        result.keep(findings.filter { finding in open.contains { finding.members.contains($0.member) } })
        return result
    }

    /// Adds earlier findings that are still open.
    private mutating func keep(_ earlier: [Finding]) {
        for var finding in earlier
        where finding.severity == .critical
            && !findings.contains(where: { $0.code == finding.code && $0.members == finding.members })
        {
            if !finding.message.hasSuffix(Self.unsettled) { finding.message += "; \(Self.unsettled)" }
            if !MemberVerdict(evidence).hasMajority { finding.remedySteps = Remedies.awaitMajority }
            findings.append(finding)
        }
        findings.sort { $1.severity < $0.severity }
        guard verdict != .diverged else { return }
        verdict = .diverged
        message = findings.first { $0.severity == .critical }?.message ?? message
    }

    /// The members whose only finding is that they differ from outvoted ones.
    private func excused(by outvoted: [MemberEvidence]) -> Set<String> {
        guard !evidence.contains(where: { $0.verdict == .consistent }) else { return [] }
        let wrong: [MemberEvidence] = evidence.filter { new in outvoted.contains { $0.isOf(new) } }
        let others: [MemberEvidence] = evidence.filter { $0.group != nil && !wrong.contains($0) }
        // Members that also differ from each other have lost their majority.
        let isExplained: Bool = Set(others.map(\.group)).count == 1 && wrong.contains { $0.group != nil }
        return isExplained ? Set(others.map(\.member)) : []
    }
}

extension MemberEvidence {
    /// Whether both concern the same member.
    fileprivate func isOf(_ other: MemberEvidence) -> Bool {
        isAbout(id: other.id, name: other.member, endpoint: other.endpoint)
    }

    /// The evidence of a member that was not observed.
    fileprivate func asUnknown(_ reason: String) -> MemberEvidence {
        var evidence = MemberEvidence(
            member: member, endpoint: endpoint, verdict: .unknown, figures: [:], message: reason)
        evidence.id = id
        return evidence
    }
}
