package import ControllerRuntime
import Etcd
package import Model
import Observers
package import Plans
import Threads

/// Makes one stored change to a cluster's members.
///
/// `ChangeCalls` decides what is called for the member list and the processes. The cluster's gateways are drained first
/// (``GatewayDrain``), so that the members are checked afterwards, just before the change.
package struct ClusterActuator: Job {
    /// The name of this job; a cluster has one change at a time.
    package static let name: String = "change"
    package var name: String { Self.name }
    /// All changes have one name, and one that fails must not delay a repair.
    package var retries: Backoff { .urgentJobs }

    private let action: ClusterAction
    /// The cluster with the stored change and the stored settings of its members.
    private let cluster: EtcdCluster
    private let reader: MembershipReader
    private let executor: MemberExecutor
    private let gateways: GatewayInstances
    /// Reads the present verdict on the members.
    private let verdict: @Sendable () async throws -> MemberVerdict

    package init(
        _ action: ClusterAction, of cluster: EtcdCluster, reader: MembershipReader, executor: MemberExecutor,
        gateways: GatewayInstances,
        verdict: @escaping @Sendable () async throws -> MemberVerdict
    ) {
        (self.action, self.cluster, self.reader) = (action, cluster, reader)
        (self.executor, self.gateways, self.verdict) = (executor, gateways, verdict)
    }

    /// Makes the change.
    ///
    /// - Throws: `ChangeRefusal` if the quorum would be at risk; errors of etcd and of the member's host.
    @concurrent package func run(_ handle: JobHandle<Never>) async throws -> ChangeResult {
        func perform() async throws -> ChangeResult {
            let drain = try await GatewayDrain(for: action, of: cluster, through: gateways, clock: handle.clock)
            return try await drain.covering { try await change($0, handle.clock) }
        }
        guard action.type == .defragment else { return try await perform() }
        return try await SnapshotAccess.withTurn(.defragmentation, at: connect().1, perform)
    }

    private func change(_ drain: GatewayDrain, _ clock: any JobClock) async throws -> ChangeResult {
        switch action.type {
        case .moveLeader where action.cause == .operation: try await moveLeaderOnRequest(drain)
        case .join, .promote, .moveLeader, .remove, .retire, .restart, .changePeerURL:
            try await changeMembers(drain, clock)
        case .stop, .enableDowngrade, .cancelDowngrade: try await changeMembers(drain, clock)
        case .disarm: try await disarm()
        case .compact: try await compact()
        case .defragment: try await defragment(drain, clock)
        }
    }

    private func changeMembers(_ drain: GatewayDrain, _ clock: any JobClock) async throws -> ChangeResult {
        let membership = ChangeCalls.needsList(for: action, in: cluster) ? try await membership() : nil
        let differing: [String] = action.type == .join ? try await verdict().differing.map(\.id) : []
        let change = try ChangeCalls(for: action, in: cluster, among: membership?.list, differing: differing)
        var result = change.result
        for call in change.calls {
            // Without a list, a change has no calls to etcd.
            if case .member(let effect) = call {
                let outcome = try await drain.renewing { try await executor.outcome(of: effect, for: cluster) }
                if case .retire = effect, action.type == .retire { result.message = outcome }
            } else if let membership, let added = try await send(call, to: membership, drain, clock) {
                result.memberID = added
            }
        }
        return result
    }

    /// Sends a call to etcd, and returns the ID of a member that it has added.
    private func send(_ call: ChangeCalls.Call, to membership: Membership, _ drain: GatewayDrain, _ clock: any JobClock)
        async throws
        -> String?
    {
        switch call {
        case .add(let url):
            return try await membership.client.memberAdd(peerURLs: [url], isLearner: true).member.id.text
        case .promote(let id):
            try await requireFollowing(id, in: membership, clock)
            try await membership.leader.memberPromote(id)
        case .remove(let id): try await membership.client.memberRemove(id)
        case .update(let id, let url): try await membership.client.memberUpdate(id, peerURLs: [url])
        case .moveLeader(let id, let next):
            try await moveLeader(from: id, at: membership.leader, to: next, drain)
        case .downgrade(let version, let id):
            guard let client = membership.clients[id] else {
                throw ChangeRefusal(reason: "MemberMissing", description: "a member does not answer")
            }
            let downgrade = EtcdDowngrade(through: client)
            if let version { try await downgrade.enable(version) } else { try await downgrade.cancel() }
        case .member: break
        }
        return nil
    }

    /// Adds an entry to the log, and gives a learner some time to apply it.
    private func requireFollowing(_ id: MemberID, in membership: Membership, _ clock: any JobClock) async throws {
        let leader = try membership.leader
        let before = try await leader.status().raftIndex
        // A cluster with a full database rejects the proposal, but its log grows nevertheless.
        _ = try? await leader.proposeNothing(timeout: .seconds(5))
        let deadline = clock.instant + .seconds(10)
        var applied: UInt64?
        while let learner = membership.clients[id], clock.instant < deadline {
            applied = try await learner.status().raftAppliedIndex
            if ChangeCalls.follows(applied: applied, leaderIndex: before) { break }
            try await clock.sleep(for: .milliseconds(50))
        }
        try ChangeCalls.checkPromotion(by: action, applied: applied, leaderIndex: before)
    }

    // MARK: Databases

    private func disarm() async throws -> ChangeResult {
        guard let alarm = action.alarm else { return ChangeResult() }
        try await membership().client.deactivateAlarm(
            EtcdAlarm(memberID: alarm.memberID, kind: alarm.kind == .corrupt ? .corrupt : .noSpace))
        let what: String = alarm.isFreeze ? "ended the freeze" : "disarmed the alarm \(alarm.kind.rawValue)"
        return ChangeResult(message: "\(what): \(action.reason)")
    }

    /// Rewrites a member's database without its free pages, and proves that the member serves again.
    private func defragment(_ drain: GatewayDrain, _ clock: any JobClock) async throws -> ChangeResult {
        let (membership, client) = try await connect()
        guard let id = action.knownMemberID else { return ChangeResult() }
        try ChangeCalls.checkDefragmentation(by: action, among: membership.list)
        let before = try await withMember(id, at: client) { try await $0.status() }
        // The disk of a member that others run is unknown.
        if let member = cluster.plannedMembers.first(where: { $0.name == action.member }) {
            let free = try await executor.hosts.freeSpace(of: member)
            try ChangeCalls.checkRoom(for: action, free: free, inUse: before.databaseSizeInUse)
        }
        _ = try await handOver(from: id, in: membership, drain)
        let start = clock.instant
        let after = try await drain.renewing {
            try await withMember(id, at: client) { member in
                try await member.defragment(timeout: .seconds(60 + before.databaseSize >> 24))
                return try await member.status()
            }
        }
        let time = clock.instant - start
        _ = try await client.memberList(linearizable: true)
        return ChangeResult(
            message: "defragmented \(action.member) in \(time.readableText): "
                + "\(ByteCount(before.databaseSize).rounded) before, \(ByteCount(after.databaseSize).rounded) now")
    }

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
        for voter in membership.list.voters where voter.isServing && action.cause == .operation {
            _ = try? await membership.clients[voter.id]?.compact(at: revision, isPhysical: true, timeout: .seconds(600))
        }
        return ChangeResult(message: message)
    }

    /// Transfers the leadership to the member that a user named, or to the one with the newest data.
    private func moveLeaderOnRequest(_ drain: GatewayDrain) async throws -> ChangeResult {
        let (membership, leader) = try await connect()
        guard let name = cluster.status.operation?.members.first else {
            let next = try await handOver(from: action.knownMemberID, in: membership, drain)
            return ChangeResult(
                message: next.map { "\($0) leads instead of \(action.member)" } ?? "the leader changed already")
        }
        guard let target = membership.list.voters.first(where: { $0.name == name }), target.isServing else {
            throw ChangeRefusal(reason: "MemberMissing", description: "\(name) does not serve, so it cannot lead")
        }
        try await moveLeader(from: action.knownMemberID ?? .noMember, at: leader, to: target.id, drain)
        return ChangeResult(message: "\(name) leads instead of \(action.member)")
    }

    /// The confirmed members, and a connection to the one that a change is about.
    private func connect() async throws -> (Membership, EtcdClient) {
        let membership = try await membership()
        guard let id = action.knownMemberID, let client = membership.clients[id],
            membership.list.members.contains(where: { $0.id == id })
        else {
            throw ChangeRefusal(
                reason: "MemberMissing", description: "\(action.member) is not in the member list, or does not answer")
        }
        try await requireOwn(client)
        return (membership, client)
    }

    /// Checks that a member belongs to the cluster of the record: another one may answer at an Imported address.
    private func requireOwn(_ client: EtcdClient) async throws {
        let found = try await client.status().header.clusterID
        guard found == cluster.status.knownClusterID else {
            throw ChangeRefusal(
                reason: "ForeignCluster",
                description: "the members belong to cluster \(found), not to \(cluster.status.clusterID)")
        }
    }

    // MARK: Leaders and connections

    private func membership() async throws -> Membership { try await reader.membership(of: cluster) }

    /// Transfers the leadership from a member to the one with the newest data.
    ///
    /// - Returns: The name of the new leader; nil if the member does not lead or no other member can.
    private func handOver(from member: MemberID?, in membership: Membership, _ drain: GatewayDrain) async throws
        -> String?
    {
        guard let next = membership.list.successor(of: member) else { return nil }
        try await moveLeader(from: membership.list.leader, at: membership.leader, to: next.id, drain)
        return next.name
    }

    private func moveLeader(from id: MemberID, at leader: EtcdClient, to next: MemberID, _ drain: GatewayDrain)
        async throws
    {
        try await drain.holdingWrites { try await withMember(id, at: leader) { try await $0.moveLeader(to: next) } }
    }

    /// Does work on one member, over a connection on which the member has proven its ID.
    private func withMember<Answer: Sendable>(
        _ id: MemberID, at client: EtcdClient, _ work: @escaping @Sendable (MemberConnection) async throws -> Answer
    ) async throws -> Answer {
        let member = MemberKey(clusterID: cluster.status.knownClusterID ?? 0, memberID: id)
        return try await BlockingTask.run {
            try await work(try await MemberConnection.open(to: member, through: client))
        }
    }
}
