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
            .quorumLost, .clusterUnreachable, .clusterDegraded, .statusStale,
        ]),
        .quorumLost: ofMissingMembers.union(ofMissingReads),
        .clusterUnreachable: ofMissingMembers.union(ofMissingReads),
        .clusterDegraded: ofMissingMembers,
        .statusStale: [.inspectionStale, .gatewayUnknown],
        .alarmNoSpace: [.quotaNearlyUsed, "QuotaFillsUp"],
        .quotaNearlyUsed: ["QuotaFillsUp"],
        "LogDiskSlow": ["LeaderChanges", "ProposalsPending", "ProposalsFailed", .slowProbe],
        .hashesDiffer: [.revisionsDiffer, .revisionOutOfBracket],
        .revisionsDiffer: [.revisionOutOfBracket],
        .backupFailing: [.backupFailed, .backupOverdue],
        .backupFailed: [.backupOverdue, .noBackup],
        .backupLost: [.noBackup],
    ]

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
