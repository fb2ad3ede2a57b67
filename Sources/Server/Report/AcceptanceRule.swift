import Inspectors
package import Model

/// Decides which findings of a cluster its spec accepts.
///
/// An acceptance holds until its end, and while the finding is no worse than its ``AcceptedExtent``. It also covers
/// the consequences of the finding for the same members. Only the report reads it, so no repair or guard depends on it.
package struct AcceptanceRule {
    /// The highest severity of a finding that appears only after it was accepted; its owner has not seen it.
    private static let severityInAdvance: Severity = .warning

    private let acceptances: [FindingAcceptance]
    private let stored: [AcceptedExtent]
    private let now: Timestamp

    package init(of cluster: EtcdCluster, at now: Timestamp) {
        acceptances = cluster.spec.acceptedFindings.filter { AcceptableCodes.all.contains($0.code) }
        stored = cluster.status.acceptedFindings
        self.now = now
    }

    /// Whether ``extents(of:)`` needs the present findings.
    package var awaitsFindings: Bool { acceptances.contains { isInForce($0) && extent(of: $0)?.severity == nil } }

    /// The extents for the status: each acceptance takes its finding as it is at the first sight, and then keeps it.
    package func extents(of findings: [Finding]) -> [AcceptedExtent] {
        acceptances.filter(isInForce).map { acceptance in
            let former: AcceptedExtent? = extent(of: acceptance)
            if let former, former.severity != nil { return former }
            // A checkup of an earlier release has not listed its advisories.
            let found: [Finding] = findings.filter {
                $0.code == acceptance.code && ($0.code != "VersionDefective" || !$0.advisories.isEmpty)
            }
            var extent: AcceptedExtent = AcceptedExtent()
            extent.acceptance = acceptance
            extent.severity = found.map(\.severity).max().map { former == nil ? $0 : Self.severityInAdvance }
            extent.members = Set(found.flatMap(\.members)).sorted()
            extent.advisories = Set(found.flatMap(\.advisories)).sorted()
            extent.findingsWithoutMembers = found.count(where: \.members.isEmpty)
            return extent
        }
    }

    /// The findings with their acceptances and causes, in the order of the report.
    func applied(to findings: [ReportedFinding]) -> [ReportedFinding] {
        guard !acceptances.isEmpty else { return Symptoms.explaining(findings) }
        let all: [ReportedFinding] = marking(findings)
        return Symptoms.explaining(all.filter { !$0.isAccepted }) + Symptoms.explaining(all.filter(\.isAccepted))
    }

    /// The findings with their acceptances.
    package func marking(_ findings: [ReportedFinding]) -> [ReportedFinding] {
        var all: [ReportedFinding] = findings
        for index in all.indices {
            let finding: Finding = all[index].finding
            let acceptance: FindingAcceptance? = acceptances.first { $0.code == finding.code }
            let lapse: String? = acceptance.flatMap { self.lapse(of: $0, for: finding, among: findings) }
            all[index].accepted = lapse == nil ? acceptance : nil
            all[index].acceptanceLapse = lapse ?? ""
        }
        // A consequence can have consequences itself.
        while let (index, acceptance) = Self.nextConsequence(in: all) { all[index].accepted = acceptance }
        return all
    }

    private func isInForce(_ acceptance: FindingAcceptance) -> Bool { acceptance.end.map { now < $0 } ?? false }

    private func extent(of acceptance: FindingAcceptance) -> AcceptedExtent? {
        stored.first { $0.acceptance == acceptance }
    }

    /// Why a finding counts although the spec lists it; nil if it is accepted.
    private func lapse(of acceptance: FindingAcceptance, for finding: Finding, among all: [ReportedFinding]) -> String?
    {
        guard isInForce(acceptance) else { return "it was accepted only until \(acceptance.until)" }
        let extent: AcceptedExtent? = extent(of: acceptance)
        let severity: Severity = extent?.severity ?? Self.severityInAdvance
        guard finding.severity <= severity else { return "it was accepted only with severity \(severity.rawValue)" }
        guard let extent, extent.severity != nil else { return nil }
        let members: [String] = finding.members.filter { !extent.members.contains($0) }
        let further: [String] = members + finding.advisories.filter { !extent.advisories.contains($0) }
        guard further.isEmpty else { return "it was not accepted for \(further.listed)" }
        let count: Int = all.count { $0.finding.code == finding.code && $0.finding.members.isEmpty }
        return finding.members.isEmpty && count > extent.findingsWithoutMembers
            ? "it now affects more than when it was accepted" : nil
    }

    /// A finding that only follows from accepted ones, with their acceptance.
    private static func nextConsequence(in all: [ReportedFinding]) -> (Int, FindingAcceptance)? {
        for (index, reported) in all.enumerated() where !reported.isAccepted && reported.acceptanceLapse.isEmpty {
            let finding: Finding = reported.finding
            guard AcceptableCodes.all.contains(finding.code) else { continue }
            let cause: ReportedFinding? =
                finding.code == .clusterDegraded
                ? acceptedCause(ofDegradation: finding, among: all)
                : all.first { other in
                    let covered: [String] = other.finding.members
                    return other.isAccepted && Symptoms.cause(of: finding, among: [other.finding]) != nil
                        && (covered.isEmpty || finding.members.allSatisfy(covered.contains))
                }
            if let acceptance = cause?.accepted { return (index, acceptance) }
        }
        return nil
    }

    /// The phase Degraded sums up the members that do not serve, or without such members the problems of inspections.
    private static func acceptedCause(ofDegradation phase: Finding, among all: [ReportedFinding]) -> ReportedFinding? {
        guard phase.members.isEmpty else {
            let causes: [ReportedFinding] = all.filter { $0.isAccepted && Symptoms.isCause($0.finding) }
            return Set(causes.flatMap(\.finding.members)).isSuperset(of: phase.members) ? causes.first : nil
        }
        let problems: [ReportedFinding] = all.filter {
            !$0.inspection.isEmpty && $0.finding.check.isEmpty && $0.severity > .info
        }
        return problems.allSatisfy(\.isAccepted) ? problems.first : nil
    }
}

extension ClusterReport {
    /// The codes of which all findings are accepted, each with its highest severity.
    package var acceptedCodes: [FindingCode: Severity] {
        var codes: [FindingCode: Severity] = [:]
        for reported in findings where reported.isAccepted {
            codes[reported.finding.code] = max(reported.severity, codes[reported.finding.code] ?? .info)
        }
        for reported in findings where !reported.isAccepted { codes[reported.finding.code] = nil }
        return codes
    }
}
