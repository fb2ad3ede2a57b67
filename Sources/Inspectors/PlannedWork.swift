import Model

/// A restart or defragmentation that the controller makes now, and during which a member does not serve.
///
/// The controller begins it only if the other members keep the quorum. So it explains the missing member, but not for
/// longer than such work takes.
struct PlannedWork {
    /// The name of the member.
    let member: String
    private let name: String

    private static let limit = Duration.seconds(180)

    /// The present work on a cluster; nil if there is none.
    ///
    /// A repair is not planned: its cause is a problem.
    init?(on cluster: EtcdCluster?, at now: Timestamp) {
        guard let action = cluster?.status.action, action.cause != .repair, !action.member.isEmpty,
            let start = action.startTime, now - start < Self.limit
        else { return nil }
        switch action.type {
        case .restart: name = "the controller is restarting it"
        case .defragment: name = "the controller is defragmenting its database"
        default: return nil
        }
        member = action.member
    }

    private static let explained: Set<FindingCode> = [
        .memberUnreachable, .memberSilent, .memberWithoutQuorum, .slowProbe, .notObserved,
        .notCompared,
    ]

    /// A finding that names the work if that is its cause, and is then no problem.
    func explaining(_ finding: Finding) -> Finding {
        guard finding.members == [member], Self.explained.contains(finding.code) else { return finding }
        var finding = finding
        finding.severity = .info
        finding.message += "; \(name)"
        finding.remedySteps = "Wait until the member serves again."
        return finding
    }
}
