package import ControllerRuntime
import Etcd
package import Model
import Observers
package import Plans
import Threads
package import Transport

/// Makes one stored change to a cluster's members.
///
/// Each change can be repeated: what an interrupted attempt has done already is found by the member's ID or peer URL.
package struct ClusterActuator: Job {
    /// The name of this job; a cluster has one change at a time.
    package static let name: String = "change"
    package var name: String { Self.name }

    private let action: ClusterAction
    /// The cluster with the stored change and the stored settings of its members.
    private let cluster: EtcdCluster
    private let reader: MembershipReader
    private let executor: MemberExecutor
    private let engine: HTTPEngine
    /// Reads which members the consistency inspections accuse now.
    private let culprits: @Sendable () async throws -> [MemberEvidence]

    package init(
        _ action: ClusterAction, of cluster: EtcdCluster, reader: MembershipReader, executor: MemberExecutor,
        engine: HTTPEngine, culprits: @escaping @Sendable () async throws -> [MemberEvidence]
    ) {
        (self.action, self.cluster, self.reader) = (action, cluster, reader)
        (self.executor, self.engine, self.culprits) = (executor, engine, culprits)
    }

    /// Makes the change.
    ///
    /// - Throws: `ChangeRefusal` if the quorum would be at risk; errors of etcd and of the member's host.
    @concurrent package func run(_ handle: JobHandle<Never>) async throws -> ChangeResult {
        switch action.type {
        case .join: try await join()
        case .promote: try await promote()
        case .moveLeader: try await moveLeader()
        case .remove: try await remove()
        case .retire: try await retire()
        case .restart: try await restart()
        case .disarm: try await disarm()
        case .changePeerURL: try await changePeerURL()
        case .compact: try await compact()
        case .defragment: try await defragment()
        case .stop:
            throw ChangeRefusal(reason: "NotSupported", description: "\(action.type.rawValue) is not supported")
        }
    }

    // MARK: Membership

    private func join() async throws -> ChangeResult {
        let member = try planned(action.member)
        let membership = try await membership()
        if let known = membership.members.first(where: { $0.peerURLs.contains(member.peerURL) }) {
            return ChangeResult(memberID: known.idText, message: "\(member.name) was added already")
        }
        try await requireRightLeader(in: membership)
        let added = try await membership.client.memberAdd(peerURLs: [member.peerURL], isLearner: true)
        return ChangeResult(memberID: added.member.idText, message: "added \(member.name) as a learner")
    }

    private func promote() async throws -> ChangeResult {
        let membership = try await membership()
        guard let member = membership.members.first(where: { $0.idText == action.memberID }) else {
            throw ChangeRefusal(reason: "MemberMissing", description: "\(action.member) is not in the member list")
        }
        if member.isLearner {
            // A follower forwards the call without the token, so with users only the leader can answer it.
            guard let leader = membership.clients[membership.leader] else {
                throw ChangeRefusal(reason: "NoLeader", description: "the leader does not answer")
            }
            try await leader.memberPromote(member.id)
        }
        return ChangeResult(message: "\(action.member) has a vote")
    }

    private func remove() async throws -> ChangeResult {
        let membership = try await membership()
        if let member = membership.members.first(where: { $0.idText == action.memberID }) {
            if !member.isLearner { try QuorumGuard.checkRemoval(of: member.id, among: membership.voters) }
            try await membership.client.memberRemove(member.id)
        }
        return ChangeResult(message: "removed \(action.member) from the member list")
    }

    private func moveLeader() async throws -> ChangeResult {
        if action.cause == .operation { return try await moveLeaderOnRequest() }
        let membership = try await membership()
        guard let target = try await handOver(from: UInt64(action.memberID, radix: 16), in: membership) else {
            return ChangeResult(message: "\(action.member) is not the leader")
        }
        return ChangeResult(message: "\(target) leads instead of \(action.member)")
    }

    // MARK: Processes

    private func retire() async throws -> ChangeResult {
        let member = try planned(action.member)
        let membership = try await membership()
        if member.id.isEmpty {
            // An interrupted attempt may have added it as a learner.
            if let added = membership.members.first(where: { $0.peerURLs.contains(member.peerURL) }) {
                try await membership.client.memberRemove(added.id)
            }
        } else if membership.members.contains(where: { $0.idText == member.id }) {
            // A member that loses its data must not return under its ID: it would have forgotten its votes.
            throw ChangeRefusal(
                reason: "StillMember", description: "\(member.name) is still in the member list, so its data stays")
        }
        return ChangeResult(
            message: try await executor.outcome(
                of: .retire(member, for: action.cause, reason: action.reason), for: cluster))
    }

    private func restart() async throws -> ChangeResult {
        if isRestartRepeated() { return ChangeResult(message: "restarted \(action.member)") }
        // The only member has no others to ask, and may not serve because of the settings that it loses now.
        if cluster.status.members.count > 1 {
            let membership = try await membership()
            if let id = UInt64(action.memberID, radix: 16) {
                try QuorumGuard.checkStop(of: id, among: membership.voters)
                _ = try await handOver(from: id, in: membership)
            }
        }
        let member = try planned(action.member)
        let isHanging = action.cause == .repair
        try await executor.perform(.restart(member, capturingStack: isHanging), for: cluster)
        try await confirmBothWays(member)
        return ChangeResult(message: "restarted \(action.member): \(action.reason)")
    }

    private func disarm() async throws -> ChangeResult {
        guard let id = UInt64(action.memberID, radix: 16) else { return ChangeResult() }
        // A freeze is an alarm of no member.
        let isFreeze = action.member.isEmpty && RaisedAlarm(kind: .corrupt, memberID: id).isFreeze
        try await membership().client.deactivateAlarm(EtcdAlarm(memberID: id, kind: isFreeze ? .corrupt : .noSpace))
        return ChangeResult(
            message: "\(isFreeze ? "ended the freeze" : "disarmed the alarm NOSPACE"): \(action.reason)")
    }

    private func planned(_ name: String) throws(ChangeRefusal) -> MemberStatus {
        guard let member = cluster.plannedMembers.first(where: { $0.name == name }) else {
            throw ChangeRefusal(reason: "MemberMissing", description: "the record has no member \(name)")
        }
        return member
    }

    // MARK: Databases

    /// Rewrites a member's database without its free pages, and proves that the member serves again.
    private func defragment() async throws -> ChangeResult {
        let (membership, client) = try await connect()
        guard let id = UInt64(action.memberID, radix: 16) else { return ChangeResult() }
        // A member answers nothing while it is defragmented.
        try QuorumGuard.checkDefragmentation(of: id, among: membership.voters, isFull: membership.isFull)
        let before = try await withMember(id, at: client) { try await $0.status() }
        // The disk of a member that others run is unknown.
        if let member = cluster.plannedMembers.first(where: { $0.name == action.member }) {
            let free = try await executor.hosts.freeSpace(of: member)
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
    private func compact() async throws -> ChangeResult {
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
    private func moveLeaderOnRequest() async throws -> ChangeResult {
        let (membership, leader) = try await connect()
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
    private func isRestartRepeated() -> Bool {
        guard action.cause == .operation, let decided = action.startTime,
            let member = cluster.plannedMembers.first(where: { $0.name == action.member }), let start = member.startTime
        else { return false }
        return start > decided
    }

    /// The confirmed members, and a connection to the one that a change is about.
    private func connect() async throws -> (Membership, EtcdClient) {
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

    // MARK: Encryption

    /// How often a member is restarted until it accepts both ways.
    private static let attempts: Int = 6

    /// Makes the other members connect to the second URL of a member, at which it listens already.
    private func changePeerURL() async throws -> ChangeResult {
        let planned = try planned(action.member)
        let membership = try await membership()
        guard let member = membership.members.first(where: { $0.idText == action.memberID }) else {
            throw ChangeRefusal(reason: "MemberMissing", description: "\(action.member) is not in the member list")
        }
        guard !member.isLearner, !planned.otherPeerURL.isEmpty else {
            throw ChangeRefusal(reason: "NotReady", description: "\(action.member) cannot change its address yet")
        }
        if member.peerURLs != [planned.otherPeerURL] {
            try await membership.client.memberUpdate(member.id, peerURLs: [planned.otherPeerURL])
        }
        return ChangeResult(message: "the members reach \(action.member) at \(planned.otherPeerURL)")
    }

    /// Restarts a member again until it accepts connections with and without TLS.
    ///
    /// Only releases of etcd that sometimes reject one kind after a start are checked.
    private func confirmBothWays(_ member: MemberStatus) async throws {
        guard member.settings?.needsSlowStart ?? false else { return }
        let target = try await reader.target(cluster)
        let clients = try [member.endpoint, MemberStatus.otherScheme(of: member.endpoint)].map { url in
            let endpoint = try Endpoint(url: url, tls: url.hasPrefix("https://") ? target.tls : nil)
            return EtcdClient(engine: engine, endpoint: endpoint, credentials: target.credentials)
        }
        defer { for client in clients { client.close() } }
        for _ in 0..<Self.attempts {
            let deadline = ContinuousClock.now + .seconds(20)
            var answers = [false, false]
            // After the first answer, the other way gets a few attempts of its own.
            var rest = 4
            while answers.contains(false), rest > 0, ContinuousClock.now < deadline {
                for (index, client) in clients.enumerated() where !answers[index] {
                    answers[index] = await Self.answers(client)
                }
                if answers.contains(true) { rest -= 1 }
                try await Task.sleep(for: .milliseconds(200))
            }
            guard answers.contains(false) else { return }
            // A member that does not serve at all has another problem, which the plan handles.
            guard answers.contains(true) else { return }
            if let id = UInt64(member.id, radix: 16) {
                try QuorumGuard.checkStop(of: id, among: try await membership().voters)
            }
            try await executor.perform(.restart(member), for: cluster)
        }
        throw ChangeRefusal(
            reason: "OneWayOnly",
            description: "\(member.name) accepts only one kind of connection after \(Self.attempts) starts; etcd "
                + "\(member.settings?.version ?? "") has this error, which 3.4.25 and 3.5.8 correct")
    }

    private static func answers(_ client: EtcdClient) async -> Bool {
        do throws(EtcdError) {
            _ = try await client.status(timeout: .seconds(1))
            return true
        } catch {
            // A member that asks for a user has answered.
            return [.unauthenticated, .permissionDenied, .wrongPassword].contains(error.code)
        }
    }

    // MARK: Leaders and connections

    private func membership() async throws -> Membership { try await reader.membership(of: cluster) }

    /// Makes sure that the leader has the right data, because a new member copies it.
    ///
    /// The plan replaces wrong members before, but not those that have started since the last comparison, nor those
    /// that others run.
    ///
    /// - Throws: `ChangeRefusal` if no member with the right data can lead.
    private func requireRightLeader(in membership: Membership) async throws {
        guard membership.voters.count > 1, membership.leader != 0 else { return }
        let culprits = try await culprits()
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
    private func handOver(from member: UInt64?, in membership: Membership) async throws -> String? {
        guard let member, membership.leader == member, let leader = membership.clients[member] else { return nil }
        let others = membership.voters.filter { $0.id != member && $0.isServing }
        guard let next = others.max(by: { membership.applied[$0.id] ?? 0 < membership.applied[$1.id] ?? 0 }) else {
            return nil
        }
        try await withMember(member, at: leader) { try await $0.moveLeader(to: next.id) }
        return next.name
    }

    /// Does work on one member, over a connection on which the member has proven its ID.
    private func withMember<Answer: Sendable>(
        _ id: UInt64, at client: EtcdClient, _ work: @escaping @Sendable (MemberConnection) async throws -> Answer
    ) async throws -> Answer {
        let member = MemberKey(clusterID: UInt64(cluster.status.clusterID, radix: 16) ?? 0, memberID: id)
        return try await BlockingTask.run {
            try await work(try await MemberConnection.open(to: member, through: client))
        }
    }
}
