package import Model

extension EtcdCluster {
    /// The members that Lodestone planned and runs; the status may contain others that a person added.
    package var plannedMembers: [MemberStatus] { status.members.filter { !$0.peerURL.isEmpty } }

    /// All members that have a home on a host: the planned ones and the learners.
    package var hostedMembers: [MemberStatus] { plannedMembers + status.learners }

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

/// What the name or the address of a host shows.
package enum HostName {
    /// The name of the controller's host in records.
    package static let own: String = "local"

    /// Whether a host is that of a controller, and not one with an agent.
    package static func isController(_ host: String) -> Bool { host == own || host.hasPrefix("\(own).") }

    /// Whether only the same host can connect to an address.
    package static func isLoopback(_ address: String) -> Bool {
        address.hasPrefix("127.") || ["", "::1", "localhost"].contains(address)
    }
}
