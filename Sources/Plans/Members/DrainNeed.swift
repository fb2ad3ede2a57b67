package import Model

/// What the gateways of a cluster must avoid during a change of its members.
package struct DrainNeed: Equatable, Sendable {
    /// The members that get no calls; empty if only the leader may change.
    package private(set) var members: [String] = []
    /// Whether the drain stays after the change, because a removed member answers for a moment before it stops.
    package private(set) var outlastsChange: Bool = false

    /// Returns nil for a change that clients do not notice.
    package init?(_ action: ClusterAction) {
        switch action.type {
        case .restart, .stop, .defragment: members = [action.member]
        case .remove: (members, outlastsChange) = ([action.member], true)
        // A leader with wrong data hands over before a member joins.
        case .moveLeader, .join: break
        case .promote, .retire, .changePeerURL, .disarm, .compact, .enableDowngrade, .cancelDowngrade:
            return nil
        }
    }

    /// Whether every instance reaches the other voters that are ready, one of which may lead next.
    package static func canBegin(without members: [String], in cluster: EtcdCluster, _ reports: [GatewayReport]) -> Bool
    {
        let others = cluster.status.members.filter {
            $0.isVoter && $0.phase == .running && !members.contains($0.name) && !cluster.isOutvoted($0)
        }
        return reports.allSatisfy { report in others.allSatisfy { report.reachable.contains($0.name) } }
    }
}
