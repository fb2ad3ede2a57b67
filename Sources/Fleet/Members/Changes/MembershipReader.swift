import Etcd
package import Model
package import Observers
package import Plans

/// The confirmed member list of a cluster, with connections to its members.
package struct Membership: Sendable {
    package let list: ConfirmedMembers
    /// A member that serves.
    let client: EtcdClient
    /// The clients of all members that answer.
    let clients: [MemberID: EtcdClient]

    var leader: EtcdClient {
        get throws(ChangeRefusal) {
            guard let client = clients[list.leader] else {
                throw ChangeRefusal(reason: "NoLeader", description: "the leader does not answer")
            }
            return client
        }
    }
}

/// Asks the members of a cluster who belongs to it, immediately before a change.
package struct MembershipReader: Sendable {
    private static let patience: Duration = .seconds(3)

    private let finder: MemberFinder
    private let observer: HealthObserver
    /// The access to a cluster's members.
    let target: @Sendable (EtcdCluster) async throws -> ClusterTarget

    package init(
        finder: MemberFinder, observer: HealthObserver,
        target: @escaping @Sendable (EtcdCluster) async throws -> ClusterTarget
    ) {
        (self.finder, self.observer, self.target) = (finder, observer, target)
    }

    /// Reads the member list and probes every member.
    ///
    /// etcd 3.4 answers from its own copy of the list. After a linearizable read at the same member, the copy contains
    /// every change that was confirmed before.
    ///
    /// - Throws: `ChangeRefusal` if no member serves.
    package func membership(of cluster: EtcdCluster) async throws -> Membership {
        let target = try await target(cluster)
        finder.refresh(cluster.displayName)
        let health = await observer.observe(target, named: cluster.displayName, timeout: Self.patience)
        var clients: [MemberID: EtcdClient] = [:]
        for member in health.members where member.status.answer != nil {
            let url: String = member.acceptsOnlyTLS ? member.encryptedURL : member.endpoint
            if let id = member.id { clients[id] = try finder.client(for: url, of: target) }
        }
        guard let first = health.members.first(where: { !$0.isLearner && $0.isServing }), let id = first.id,
            let client = clients[id]
        else {
            throw ChangeRefusal(reason: "NoQuorum", description: "no member of \(cluster.displayName) serves")
        }
        let list = try await client.memberList(linearizable: true, timeout: Self.patience)
        let serving = Set(health.members.filter { $0.isServing && !$0.lacksVote(in: cluster.status) }.compactMap(\.id))
        let samples = health.members.compactMap { $0.status.answer?.answer }
        let members = list.members.map { member in
            ConfirmedMembers.Entry(
                id: member.id, name: member.name, peerURLs: member.peerURLs, isLearner: member.isLearner,
                answers: clients[member.id] != nil, isServing: serving.contains(member.id),
                applied: samples.first { $0.memberID == member.id }?.raftAppliedIndex ?? 0)
        }
        return Membership(
            list: ConfirmedMembers(
                members: members, leader: samples.first { $0.memberID == id }?.leader ?? .noMember,
                isFull: samples.contains { sample in sample.alarms.contains { $0.kind == .noSpace } }),
            client: client, clients: clients)
    }

    /// Adds an entry to the raft log that changes nothing.
    package func proposeNothing(in cluster: EtcdCluster) async {
        guard let target = try? await target(cluster) else { return }
        for member in cluster.plannedMembers where member.phase == .running {
            guard let client = try? finder.client(for: cluster.status.address(of: member), of: target) else { continue }
            // Without an answer, the next pass tries again.
            if (try? await client.proposeNothing(timeout: Self.patience)) != nil { return }
        }
    }
}
