package import Model

extension EtcdCluster {
    /// The members that Lodestone planned and runs; the status may contain others that a person added.
    package var plannedMembers: [MemberStatus] { status.members.filter { !$0.peerURL.isEmpty } }

    /// All members that have a home on a host: the planned ones and the learners.
    package var hostedMembers: [MemberStatus] { plannedMembers + status.learners }

    /// A client URL at which other machines reach the cluster; nil if there is none.
    package var networkEndpoint: String? {
        (spec.endpoints + status.members.map(\.endpoint) + spec.endpointMap.map(\.advertised))
            .first(where: HostName.isOnNetwork)
    }

    /// Whether the member's data is being moved away, so that its process must not be started.
    package func isRetiring(_ member: MemberStatus) -> Bool {
        guard let action = status.action, action.member == member.name else { return false }
        // A learner is stopped before it is removed.
        return action.type == .retire
            || action.type == .remove && action.memberID == member.id && status.hasLearner(named: member.name)
    }
}

extension MemberStatus {
    /// The name of its host; a record without one is from an earlier version.
    package var hostName: String { host.isEmpty ? HostName.own : host }
}
