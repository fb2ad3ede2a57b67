package import Etcd
package import Model

/// One result of the diagnosis: a finding, and what it means for a repair.
package struct NodeCause: Sendable, Equatable {
    package enum Treatment: Sendable, Equatable {
        /// It neither stops a repair, nor is one.
        case advice
        /// etcd serves, but would not start again, so nothing may stop it.
        case danger
        /// A person has to remove it; a new member on this machine would meet it too.
        case obstacle
        /// `recover` removes it, and keeps the data of the member.
        case cure(NodeCure)
        /// `NodeChoice` finds the step, which may be a plain start.
        case repair
        /// etcd cannot start with this data.
        case newData
    }

    package let finding: Finding
    package let treatment: Treatment

    init(_ finding: Finding, _ treatment: Treatment) {
        self.finding = finding
        self.treatment = treatment
    }
}

/// A change that is smaller than the replacement of a member.
package enum NodeCure: Sendable, Equatable {
    /// Sets flags in the files; a static Pod always restarts then.
    case setFlags([String: String], restarts: Bool)
    /// Restarts the member with a larger quota, and ends the alarm NOSPACE.
    case raiseQuota(ByteCount)
    case updatePeerURLs(of: MemberID, to: [String])
    /// Removes members that have no data.
    case remove([EtcdMember])

    package var restarts: Bool {
        switch self {
        case .setFlags(_, let restarts): restarts
        case .raiseQuota: true
        case .updatePeerURLs, .remove: false
        }
    }

    /// The step as a sentence of a plan.
    package var step: String {
        switch self {
        case .setFlags(let flags, let restarts):
            let settings: String = flags.map { "--\($0.key)=\($0.value)" }.sorted().joined(separator: " ")
            return "Set \(settings)\(restarts ? ", and restart etcd" : "")."
        case .raiseQuota(let quota):
            return "Set --quota-backend-bytes=\(shell: quota.bytes), restart etcd, and end the alarm NOSPACE."
        case .updatePeerURLs(let id, let urls):
            return "Change the peer URL of member \(id) to \(urls.joined(separator: ","))."
        case .remove(let members):
            return "Remove \(members.map(\.id.text).joined(separator: ", ")) from the list of members."
        }
    }
}
