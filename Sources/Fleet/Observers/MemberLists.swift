import Etcd
import Model

/// The member lists from the endpoints of one cluster, combined in a pure value that does not depend on the order of
/// the answers.
struct MemberLists {
    struct Answer: Sendable {
        var endpoint: String
        var clusterID: ClusterID
        var memberID: MemberID = 0
        var raftTerm: UInt64
        var members: [EtcdMember]
    }

    /// The answers, in the order of the endpoints.
    let answers: [Answer]
    /// The endpoints that did not answer.
    let silent: [String]
    /// The ID of the cluster that the record is for; nil while it is unknown.
    let expected: ClusterID?

    /// The ID of the cluster to observe; nil if the answers do not decide it.
    ///
    /// It is the record's own cluster if any endpoint belongs to it. Another cluster is accepted only if every endpoint
    /// belongs to that one: an endpoint that does not answer may belong to the record's own cluster.
    var clusterID: ClusterID? {
        if let expected, answers.contains(where: { $0.clusterID == expected }) { return expected }
        let found = Set(answers.map(\.clusterID))
        guard let only = found.first, found.count == 1, expected == nil || silent.isEmpty else { return nil }
        return only
    }

    /// Every member that any endpoint of the cluster lists, with the description that most of them give.
    var members: [EtcdMember] {
        if let agreed { return agreed.sorted { $0.id < $1.id } }
        let entries = own.flatMap(\.members)
        let descriptions = Dictionary(grouping: entries, by: \.id).values
        return descriptions.compactMap { same -> EtcdMember? in
            // If two descriptions are equally frequent, the first one from the newest term is used.
            same.enumerated().max { left, right in
                let counts = (same.count { $0 == left.element }, same.count { $0 == right.element })
                return (counts.0, right.offset) < (counts.1, left.offset)
            }?.element
        }.sorted { $0.id < $1.id }
    }

    /// The members with different names, as figures, findings and metrics must distinguish them.
    ///
    /// etcd checks a name only at the first start: members that restart without `--name` are all called `default`.
    /// It also accepts any character, so names are made inert here, before they reach any text.
    var distinctMembers: [EtcdMember] {
        let members = members.map { member in
            var member = member
            member.name = member.name.inert
            return member
        }
        return members.map { member in
            guard !member.name.isEmpty, members.contains(where: { $0.id != member.id && $0.name == member.name })
            else { return member }
            var member = member
            member.name += "-\(member.id)"
            return member
        }
    }

    /// The members whose advertised URLs do not show which one leads to them: they have several, or share one.
    ///
    /// Members of a cluster that was set up by copying often all advertise `http://127.0.0.1:2379`.
    var ambiguous: [EtcdMember] {
        let members = members
        return members.filter { member in
            member.clientURLs.count > 1
                || members.contains { $0.id != member.id && !Set($0.clientURLs).isDisjoint(with: member.clientURLs) }
        }
    }

    /// The endpoint at which a member answered; nil if there is none.
    func endpoint(of member: EtcdMember) -> String? { own.first { $0.memberID == member.id }?.endpoint }

    /// The URLs that only this member advertises.
    ///
    /// Any other URL may be that of a load balancer, which leads to another member with the next connection.
    func exclusiveURLs(of member: EtcdMember) -> [String] {
        let others = members.filter { $0.id != member.id }.flatMap(\.clientURLs)
        return member.clientURLs.filter { !others.contains($0) }
    }

    /// The endpoints of other clusters; all that answered if the cluster is undecided.
    var strangers: [ForeignEndpoint] {
        answers.filter { $0.clusterID != clusterID }.map { answer in
            var stranger: ForeignEndpoint = ForeignEndpoint(endpoint: answer.endpoint, clusterID: answer.clusterID)
            stranger.member = answer.members.first { $0.id == answer.memberID }?.name.inert ?? ""
            return stranger
        }
    }

    /// The problem that the endpoints of the cluster list different members; nil if they agree.
    var problem: EvidenceFailure? {
        guard agreed == nil else { return nil }
        let groups = Dictionary(grouping: own) { Set($0.members.map(\.id)) }
        guard groups.count > 1 else { return nil }
        let said = groups.values.map { group in
            let names = (group.first?.members ?? []).map { $0.name.isEmpty ? $0.id.text : $0.name }.sorted()
            return "\(group.map(\.endpoint).sorted().joined(separator: ", ")): \(names.joined(separator: ", "))"
        }
        return EvidenceFailure(.other, "the members' lists differ (\(said.sorted().joined(separator: "; ")))")
    }

    /// Whether the lists agree, so that they need not be read again soon.
    var isSettled: Bool { clusterID != nil && strangers.isEmpty && problem == nil }

    /// The list if all endpoints belong to the cluster and give the same one, as they nearly always do.
    private var agreed: [EtcdMember]? {
        guard let id = clusterID, let list = answers.first?.members else { return nil }
        return answers.allSatisfy { $0.clusterID == id && $0.members == list } ? list : nil
    }

    private var own: [Answer] {
        guard let id = clusterID else { return [] }
        return answers.filter { $0.clusterID == id }.sorted { $0.raftTerm > $1.raftTerm }
    }
}
