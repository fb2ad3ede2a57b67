package import Model

/// Adds the members that the hosts have to the record of a Local cluster, if they are missing there.
package enum MemberSearch {
    /// Why the hosts are asked.
    package struct Question: Equatable, Sendable {
        /// The member IDs that a serving quorum lists; nil if none serves.
        package var listed: Set<MemberID>?

        package init(listed: Set<MemberID>?) { self.listed = listed }
    }

    /// What the hosts have answered.
    package struct Facts: Sendable {
        var question: Question
        var found: [FoundHome]
        /// The members by the newest member list in the files, as an adoption would plan them.
        var adopted: [MemberStatus]

        package init(_ question: Question, found: [FoundHome], adopted: [MemberStatus]) {
            (self.question, self.found, self.adopted) = (question, found, adopted)
        }
    }

    package enum Effect: Equatable, Sendable {
        /// Drops the member list and the observations of the former members.
        case forgetMembers
    }

    /// The question to the hosts if an observation suggests that the record is older than the cluster.
    package static func question(about cluster: EtcdCluster, _ builder: ClusterStatusBuilder) -> Question? {
        guard cluster.spec.provider == .local, !cluster.spec.paused, !cluster.status.clusterID.isEmpty,
            let health = builder.health
        else { return nil }
        guard health.members.contains(where: { $0.isServing && !health.isForeign($0) }) else {
            return builder.processes.values.contains { $0.pid == nil } ? Question(listed: nil) : nil
        }
        // The successor of a member can have its name, on another host.
        let planned = cluster.plannedMembers.filter { member in
            builder.processes[member.name]?.trouble.map { !$0.isLossOfData && $0 != .removed } ?? true
        }
        let isOneUnknown = health.members.contains { member in
            !planned.contains { $0.name == member.name }
        }
        return isOneUnknown ? Question(listed: Set(health.members.compactMap(\.id))) : nil
    }

    /// Ends the pass if the members of the record change; `facts` is nil if no member is known to be missing.
    package static func step(_ cluster: EtcdCluster, _ facts: Facts?) -> Step<EtcdCluster, Effect> {
        var step = Step<EtcdCluster, Effect>(cluster)
        guard let facts else { return step }
        let unrecorded = UnrecordedMembers(of: cluster, among: facts.found)
        let missing = unrecorded.missing(listed: facts.question.listed)
        let members = unrecorded.members(taking: facts.adopted, listed: facts.question.listed)
        guard !missing.isEmpty, members != cluster.status.members else { return step }
        (step.record.status.members, step.record.status.action) = (members, nil)
        step.effects = [.forgetMembers]
        let places: String = missing.map { "\($0.name) on machine \($0.host)" }.joined(separator: ", ")
        // Its spec is as old, and would remove these members.
        step.record.metadata.annotations[EtcdCluster.unconfirmedKey] = "the cluster also had \(places)"
        step.warning("MembersFound", "the record was older than the cluster; it now has \(places)")
        step.next = .again(after: .zero, because: "the members that were found are stored before they are observed")
        return step
    }
}
