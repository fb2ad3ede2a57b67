import Etcd
import Model
import Plans

/// What is done to the databases and the leadership of a running cluster.
extension ClusterActuator {
    /// Rewrites a member's database without its free pages, and proves that the member serves again.
    func defragment(_ action: ClusterAction) async throws -> ChangeResult {
        let (membership, client) = try await connect(to: action)
        guard let id = UInt64(action.memberID, radix: 16) else { return ChangeResult() }
        // A member answers nothing while it is defragmented.
        try QuorumGuard.checkDefragmentation(of: id, among: membership.voters, isFull: membership.isFull)
        let before = try await withMember(id, at: client) { try await $0.status() }
        // The disk of a member that others run is unknown.
        if let member = cluster.plannedMembers.first(where: { $0.name == action.member }) {
            let free = try await services.local.freeSpace(of: member)
            guard free.bytes > before.databaseSizeInUse + Self.spareSpace else {
                throw ChangeRefusal(
                    reason: "DiskFull",
                    description:
                        "\(action.member) is not defragmented: its disk has \(free.rounded) free, and the copy "
                        + "of its database needs \(ByteCount(before.databaseSizeInUse).rounded)")
            }
        }
        _ = try await handOver(from: id, in: membership)
        let start = ContinuousClock.now
        let after = try await withMember(id, at: client) { member in
            try await member.defragment(timeout: .seconds(60 + before.databaseSize >> 24))
            return try await member.status()
        }
        let time = ContinuousClock.now - start
        _ = try await client.memberList(linearizable: true)
        return ChangeResult(
            message: "defragmented \(action.member) in \(Duration.milliseconds(Int64(time.seconds * 1000)).goText): "
                + "\(ByteCount(before.databaseSize).rounded) before, \(ByteCount(after.databaseSize).rounded) now")
    }

    /// The free space that must remain beside the copy of a database.
    private static let spareSpace: Int64 = 64 << 20

    /// Removes the revisions before one, and waits until the members have freed their space.
    func compact(_ action: ClusterAction) async throws -> ChangeResult {
        guard let revision = action.revision else {
            throw ChangeRefusal(reason: "NoRevision", description: "the change names no revision")
        }
        let membership = try await membership()
        try await requireOwn(membership.client)
        var message = "removed the revisions before \(revision)"
        do throws(EtcdError) {
            try await membership.client.compact(at: revision, isPhysical: true, timeout: .seconds(600))
        } catch {
            guard error.code == .compacted else { throw error }
            message = "the revisions before \(revision) were removed earlier"
        }
        // A defragmentation may follow at once. Each member rejects the repeated request when it has done the first.
        for voter in membership.voters where voter.isServing && action.cause == .operation {
            _ = try? await membership.clients[voter.id]?.compact(at: revision, isPhysical: true, timeout: .seconds(600))
        }
        return ChangeResult(message: message)
    }

    /// Transfers the leadership to the member that a user named, or to the one with the newest data.
    func moveLeaderOnRequest(_ action: ClusterAction) async throws -> ChangeResult {
        let (membership, leader) = try await connect(to: action)
        guard let name = cluster.status.operation?.members.first else {
            let next = try await handOver(from: UInt64(action.memberID, radix: 16), in: membership)
            return ChangeResult(
                message: next.map { "\($0) leads instead of \(action.member)" } ?? "the leader changed already")
        }
        guard let target = membership.voters.first(where: { $0.name == name }), target.isServing else {
            throw ChangeRefusal(reason: "MemberMissing", description: "\(name) does not serve, so it cannot lead")
        }
        try await withMember(UInt64(action.memberID, radix: 16) ?? 0, at: leader) {
            try await $0.moveLeader(to: target.id)
        }
        return ChangeResult(message: "\(name) leads instead of \(action.member)")
    }

    /// Whether the member was already restarted for this action, before the controller itself was restarted.
    func isRestartRepeated(_ action: ClusterAction) -> Bool {
        guard action.cause == .operation, let decided = action.startTime,
            let member = cluster.plannedMembers.first(where: { $0.name == action.member }), let start = member.startTime
        else { return false }
        return start > decided
    }

    /// The confirmed members, and a connection to the one that a change is about.
    private func connect(to action: ClusterAction) async throws -> (Membership, EtcdClient) {
        let membership = try await membership()
        guard let id = UInt64(action.memberID, radix: 16), let client = membership.clients[id],
            membership.members.contains(where: { $0.id == id })
        else {
            throw ChangeRefusal(
                reason: "MemberMissing", description: "\(action.member) is not in the member list, or does not answer")
        }
        try await requireOwn(client)
        return (membership, client)
    }

    /// Checks that a member belongs to the cluster of the record: another one may answer at an Imported address.
    private func requireOwn(_ client: EtcdClient) async throws {
        let found = String(try await client.status().header.clusterID, radix: 16)
        guard found == cluster.status.clusterID else {
            throw ChangeRefusal(
                reason: "ForeignCluster",
                description: "the members belong to cluster \(found), not to \(cluster.status.clusterID)")
        }
    }
}
