package import Etcd
package import Model
package import Observers
import Plans

/// The member list of a cluster, which a quorum has just confirmed, and which members serve.
package struct Membership: Sendable {
    /// The list.
    package var members: [EtcdMember]
    /// The members with a vote.
    var voters: [QuorumGuard.Voter]
    /// The ID of the leader; 0 if it is unknown.
    var leader: UInt64
    /// The applied log index of each member.
    var applied: [UInt64: UInt64]
    /// Whether the cluster rejects all writes because a database is full.
    var isFull: Bool
    /// A member that serves.
    var client: EtcdClient
    /// The clients of all members that answer.
    var clients: [UInt64: EtcdClient]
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
        var clients: [UInt64: EtcdClient] = [:]
        for member in health.members where member.status.answer != nil {
            if let id = member.id { clients[id] = try finder.client(for: member.endpoint, of: target) }
        }
        guard let first = health.members.first(where: { !$0.isLearner && $0.isServing }), let id = first.id,
            let client = clients[id]
        else {
            throw ChangeRefusal(reason: "NoQuorum", description: "no member of \(cluster.displayName) serves")
        }
        let list = try await client.memberList(linearizable: true, timeout: Self.patience)
        let serving = Set(health.members.filter(\.isServing).compactMap(\.id))
        let samples = health.members.compactMap { $0.status.answer?.answer }
        return Membership(
            members: list.members,
            voters: list.members.filter { !$0.isLearner }.map {
                QuorumGuard.Voter(id: $0.id, name: $0.name, isServing: serving.contains($0.id))
            },
            leader: samples.first { $0.memberID == id }?.leader ?? 0,
            applied: Dictionary(samples.map { ($0.memberID, $0.raftAppliedIndex) }) { first, _ in first },
            isFull: samples.contains { sample in sample.alarms.contains { $0.kind == .noSpace } },
            client: client, clients: clients)
    }

    /// Adds an entry to the raft log that changes nothing.
    package func proposeNothing(in cluster: EtcdCluster) async {
        guard let target = try? await target(cluster) else { return }
        for member in cluster.plannedMembers where member.phase == .running {
            guard let client = try? finder.client(for: member.endpoint, of: target) else { continue }
            // Without an answer, the next pass tries again.
            if (try? await client.proposeNothing(timeout: Self.patience)) != nil { return }
        }
    }
}
