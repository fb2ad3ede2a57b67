/// A restart or defragmentation that the controller makes now, and during which a member does not serve.
///
/// The controller begins it only if the other members keep the quorum. So it explains the missing member, but not for
/// longer than such work takes.
package struct PlannedWork {
    package let member: String
    /// What the controller does, as a sentence.
    package let message: String

    private static let limit: Duration = .seconds(180)

    /// The present work on a cluster; nil if there is none.
    ///
    /// A repair is not planned: its cause is a problem.
    package init?(on cluster: EtcdCluster?, at now: Timestamp) {
        guard let status = cluster?.status, status.action?.cause != .repair else { return nil }
        if let action = status.action, [.restart, .defragment].contains(action.type), !action.member.isEmpty {
            guard let start = action.startTime, now - start < Self.limit else { return nil }
            member = action.member
            message =
                "the controller is \(action.type == .restart ? "restarting" : "defragmenting") \(member) as planned"
        } else if let name = Self.startingMember(in: status, at: now) {
            member = name
            message = "\(name) is starting after a planned restart"
        } else {
            return nil
        }
    }

    /// The member whose new process has started for a rollout or a requested restart, and has not failed since.
    private static func startingMember(in status: EtcdClusterStatus, at now: Timestamp) -> String? {
        var found: (name: String, start: Timestamp?)?
        if let member = status.members.first(where: { $0.formerSettings != nil }) {
            found = (member.name, status.rollout?.memberTime ?? status.rollout?.startTime)
        } else if let operation = status.operation, operation.type == .restart, operation.state == .running,
            let member = status.members.first(where: { $0.name == operation.done.last })
        {
            found = (member.name, member.startTime)
        }
        guard let found, let start = found.start, now - start < limit else { return nil }
        let hasFailed = status.lastErrors.contains { error in
            error.isExit(of: found.name) && error.observedAt.map { now - $0 < limit } ?? false
        }
        return hasFailed ? nil : found.name
    }

    private static let explained: Set<FindingCode> = [
        .memberUnreachable, .memberSilent, .memberWithoutQuorum, .slowProbe, .notObserved, .notCompared,
        .clusterDegraded, .clusterUnreachable, .quorumLost, .clusterQuorumLost,
    ]

    /// A finding that names the work if that is its cause, instead of a failed connection.
    ///
    /// It is no problem then, unless the cluster does not serve without the member.
    package func explaining(_ finding: Finding) -> Finding {
        guard finding.members == [member], Self.explained.contains(finding.code) else { return finding }
        var finding = finding
        let isOutage = finding.severity == .critical
        if !isOutage { finding.severity = .info }
        finding.message = message + (isOutage ? "; the cluster does not serve meanwhile" : "")
        finding.remedySteps = "Wait until the member serves again."
        return finding
    }
}
