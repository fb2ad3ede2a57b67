import Etcd
import Model
import Observers
import Plans
import Threads

extension ClusterActuator {
    /// The member list of a cluster, which a quorum has just confirmed, and which members serve.
    struct Membership: Sendable {
        /// The list.
        var members: [EtcdMember]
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

    private static let patience = Duration.seconds(3)

    /// Reads the member list and probes every member.
    ///
    /// etcd 3.4 answers from its own copy of the list. After a linearizable read at the same member, the copy contains
    /// every change that was confirmed before.
    ///
    /// - Throws: `ChangeRefusal` if no member serves.
    func membership() async throws -> Membership {
        let target = try await services.access.target(for: cluster)
        services.members.refresh(cluster.displayName)
        let health = await services.health.observe(target, named: cluster.displayName, timeout: Self.patience)
        var clients: [UInt64: EtcdClient] = [:]
        for member in health.members where member.status.answer != nil {
            if let id = member.id { clients[id] = try services.members.client(for: member.endpoint, of: target) }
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
    func proposeNothing() async {
        guard let target = try? await services.access.target(for: cluster) else { return }
        for member in cluster.plannedMembers where member.phase == .running {
            guard let client = try? services.members.client(for: member.endpoint, of: target) else { continue }
            // Without an answer, the next pass tries again.
            if (try? await client.proposeNothing(timeout: Self.patience)) != nil { return }
        }
    }

    /// Makes sure that the leader has the right data, because a new member copies it.
    ///
    /// The plan replaces wrong members before, but not those that have started since the last comparison, nor those
    /// that others run.
    ///
    /// - Throws: `ChangeRefusal` if no member with the right data can lead.
    func requireRightLeader(in membership: Membership) async throws {
        guard membership.voters.count > 1, membership.leader != 0 else { return }
        let culprits = try await services.origins.suspicion(of: cluster).culprits
        func isWrong(_ id: UInt64) -> Bool { culprits.contains { $0.id == String(id, radix: 16) } }
        guard isWrong(membership.leader) else { return }
        var right = membership
        right.voters.removeAll { isWrong($0.id) }
        guard try await handOver(from: membership.leader, in: right) == nil else { return }
        throw ChangeRefusal(
            reason: "MembersDiffer",
            description: "no member is added, because the leader has wrong data and no other member can lead")
    }

    /// Transfers the leadership from a member to the one with the newest data.
    ///
    /// - Returns: The name of the new leader; nil if the member does not lead or no other member can.
    func handOver(from member: UInt64?, in membership: Membership) async throws -> String? {
        guard let member, membership.leader == member, let leader = membership.clients[member] else { return nil }
        let others = membership.voters.filter { $0.id != member && $0.isServing }
        guard let next = others.max(by: { membership.applied[$0.id] ?? 0 < membership.applied[$1.id] ?? 0 }) else {
            return nil
        }
        try await withMember(member, at: leader) { try await $0.moveLeader(to: next.id) }
        return next.name
    }

    /// Does work on one member, over a connection on which the member has proven its ID.
    func withMember<Answer: Sendable>(
        _ id: UInt64, at client: EtcdClient, _ work: @escaping @Sendable (MemberConnection) async throws -> Answer
    ) async throws -> Answer {
        let member = MemberKey(clusterID: UInt64(cluster.status.clusterID, radix: 16) ?? 0, memberID: id)
        return try await BlockingTask.run {
            try await work(try await MemberConnection.open(to: member, through: client))
        }
    }
}
