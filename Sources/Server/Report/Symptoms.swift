import Inspectors
package import Model

/// Findings that another finding of the same cluster explains.
package enum Symptoms {
    private static let ofMissingMembers: Set<FindingCode> = [
        .memberUnreachable, .memberSilent, .memberReadFails, .memberWithoutQuorum, .quorumAtRisk, .notCompared,
        .notObserved, .membershipUncertain, .memberComplains, .slowProbe, .memberLags, "MemberNeverStarted",
    ]
    /// Backups, the change log and gateways need linearizable reads.
    private static let ofMissingReads: Set<FindingCode> = [.readsTimeOut, .logBehind, .backupOverdue, .gatewayDown]

    /// The codes that each code explains.
    private static let explained: [FindingCode: Set<FindingCode>] = [
        .clusterQuorumLost: ofMissingMembers.union(ofMissingReads).union([
            .quorumLost, .clusterUnreachable, .clusterDegraded, .clusterFailed, .statusStale,
        ]),
        .clusterFailed: [.memberUnreachable, .clusterUnreachable],
        .quorumLost: ofMissingMembers.union(ofMissingReads),
        .clusterUnreachable: ofMissingMembers.union(ofMissingReads),
        .clusterDegraded: ofMissingMembers,
        .memberUnreachable: [.quorumAtRisk, .notCompared],
        .memberSilent: [.quorumAtRisk, .notCompared],
        .accessRefused: [.notCompared],
        .statusStale: [.inspectionStale, .gatewayUnknown, .storageNotChecked],
        .alarmNoSpace: [.quotaNearlyUsed, "QuotaFillsUp"],
        .quotaNearlyUsed: ["QuotaFillsUp"],
        "LogDiskSlow": ["LeaderChanges", "ProposalsPending", "ProposalsFailed", .slowProbe],
        .hashesDiffer: [.revisionsDiffer, .revisionOutOfBracket, .keyCountsDiffer],
        .revisionsDiffer: [.revisionOutOfBracket, .keyCountsDiffer],
        .fleetRolloutStopped: [.workStopped],
        .backupFolderShared: [
            .backupFailing, .backupFailed, .backupOverdue, .logBehind, .noBackup, .storageNotChecked,
        ],
        .backupFailing: [.backupFailed, .backupOverdue],
        .backupFailed: [.backupOverdue, .noBackup],
        .backupLost: [.noBackup],
    ]

    /// Sets the causes of findings, and sorts them by severity; those that another one explains follow the others.
    package static func explaining(_ findings: [ReportedFinding]) -> [ReportedFinding] {
        let bare = findings.map(\.finding)
        let explained = findings.map { reported in
            var reported = reported
            reported.cause = cause(of: reported.finding, among: bare)
            return reported
        }
        func place(_ offset: Int, _ reported: ReportedFinding) -> (Int, Int) {
            (reported.cause == nil ? 0 : 1, offset)
        }
        return explained.enumerated().sorted { left, right in
            left.element.severity == right.element.severity
                ? place(left.offset, left.element) < place(right.offset, right.element)
                : left.element.severity > right.element.severity
        }.map(\.element)
    }

    /// A finding while the controller is behind: a result that is too old is then no problem of its cluster.
    static func blamingController(_ reported: ReportedFinding) -> ReportedFinding {
        guard [.statusStale, .inspectionStale].contains(reported.finding.code) else { return reported }
        var late: ReportedFinding = reported
        late.cause = .controllerBehind
        late.finding.remedySteps = "The controller is behind; see its finding ControllerBehind."
        return late
    }

    /// Groups the findings of a report: each one that stands for itself, with all that follow from it.
    package static func grouping(
        _ findings: [ReportedFinding]
    ) -> [(cause: ReportedFinding, consequences: [ReportedFinding])] {
        func root(of start: Int) -> Int {
            var index = start
            // A cause can have a cause itself.
            for _ in findings.indices {
                guard let code = findings[index].cause else { return index }
                let causes = findings.indices.filter { findings[$0].finding.code == code }
                let members = Set(findings[index].finding.members)
                guard
                    let next = causes.first(where: { !members.isDisjoint(with: findings[$0].finding.members) })
                        ?? causes.first
                else { break }
                index = next
            }
            return start
        }
        let roots = findings.indices.map(root)
        return findings.indices.filter { roots[$0] == $0 }.map { index in
            (findings[index], findings.indices.filter { $0 != index && roots[$0] == index }.map { findings[$0] })
        }
    }

    /// Whether a finding says why a member is down; for a reader it is then a cause of the finding that sums it up.
    package static func isCause(_ finding: Finding) -> Bool {
        [.memberUnreachable, .memberSilent, .memberReadFails].contains(finding.code)
    }

    /// Whether an explained finding is about members that the remedy of the other one does not cover.
    package static func needsOwnRemedy(_ explained: Finding, besides finding: Finding) -> Bool {
        // The members that are left only wait for the others.
        if explained.code == .memberWithoutQuorum, finding.code == .clusterQuorumLost { return false }
        // Space is freed on all members.
        if finding.code == .alarmNoSpace { return false }
        return !explained.members.isEmpty && Set(explained.members).isDisjoint(with: finding.members)
    }

    /// The findings that no other finding explains.
    package static func causes(of findings: [Finding]) -> [Finding] {
        findings.filter { cause(of: $0, among: findings) == nil }
    }

    /// The code of the finding that explains another one; nil if none does.
    ///
    /// A finding that is more severe than its cause stands for itself.
    package static func cause(of finding: Finding, among findings: [Finding]) -> FindingCode? {
        findings.first { cause in
            // The phase of a cluster repeats the message of its most severe problem.
            cause.severity > finding.severity && cause.message == finding.message
                || cause.severity >= finding.severity && explained[cause.code]?.contains(finding.code) ?? false
        }?.code
    }
}
