import Model

@testable import Plans

/// What `ClusterActuator` does, in the world: it confirms the member list and makes the calls that ``ChangeCalls`` decides.
struct ChangeModel {
    /// The names of the jobs.
    static let (change, check) = ("change", "check")

    private unowned let controller: ControllerModel
    private let world: World
    private let life: Life

    init(_ controller: ControllerModel) {
        (self.controller, world, life) = (controller, controller.world, controller.life)
    }

    func perform(_ effect: ChangeEffect, for cluster: EtcdCluster) throws {
        let jobs = controller.clusters.changes[cluster]
        switch effect {
        case .make(let action): jobs.start(Self.change) { try make(action, cluster) }
        case .conclude:
            controller.clusters.observer(of: cluster).forgetMembers()
            _ = jobs.collect(Self.change)
        case .compare:
            _ = jobs.collect(Self.check)
            let start = life.now
            jobs.start(Self.check) {
                let serving = world.raft(of: cluster)?.connected.filter(\.serves) ?? []
                var check = RolloutCheck(
                    time: start, verdict: serving.count == cluster.status.members.count ? .consistent : .unknown,
                    message: "\(serving.count) members were compared")
                for home in serving { check.reads[home.name] = 1000 }
                return ChangeResult(check: check)
            }
        case .backUp(let backup): controller.store.backups.create(backup)
        case .retirePorts, .proposeNothing: break
        }
        if life.chance(controller.mishaps.kills / 4) { throw ControllerModel.Killed() }
    }

    /// What the loop of a host does about members that were replaced while it was away.
    func retireFormerMembers(of cluster: EtcdCluster) {
        let isPlanned = world.homes(of: cluster.metadata.name).allSatisfy { home in
            home.incarnation == cluster.status.incarnation
                && (cluster.status.members + cluster.status.learners).contains {
                    $0.name == home.name && $0.host == home.host.name
                }
        }
        guard !isPlanned, cluster.spec.provider == .local, !cluster.status.clusterID.isEmpty,
            let (_, list) = confirm(cluster)
        else { return }
        for home in CreationModel.found(in: world, for: cluster) {
            guard let member = FormerMember(home, of: cluster, among: list) else { continue }
            life.count("a former member is retired")
            try? controller.members.perform(.retireFormer(member), for: cluster)
        }
    }

    /// The member list from a member that serves.
    private func confirm(_ cluster: EtcdCluster) -> (Raft, ConfirmedMembers)? {
        let observer = controller.clusters.observer(of: cluster)
        observer.refresh()
        let health = observer.observe(cluster).members
        guard let first = health.first(where: { !$0.isLearner && $0.isServing }),
            let raft = world.listener(at: first.acceptsOnlyTLS ? first.encryptedURL : first.endpoint)?.data?.raft
        else { return nil }
        let members = raft.state.members.map { member in
            let seen = health.first { $0.id == member.id }
            let sample = seen?.status.answer?.answer
            return ConfirmedMembers.Entry(
                id: member.id, name: member.name, peerURLs: [member.peerURL], isLearner: member.isLearner,
                answers: sample != nil, isServing: seen?.isServing ?? false, applied: sample?.raftAppliedIndex ?? 0)
        }
        return (raft, ConfirmedMembers(members: members, leader: raft.leader, isFull: !raft.state.alarms.isEmpty))
    }

    private func make(_ action: ClusterAction, _ cluster: EtcdCluster) throws -> ChangeResult {
        life.note("job: \(action.type.rawValue) \(action.member)")
        let confirmed = ChangeCalls.needsList(for: action, in: cluster) ? confirm(cluster) : nil
        var result = ChangeResult()
        let isRequestedMove = action.type == .moveLeader && action.cause == .operation
        if let (raft, list) = confirmed, isRequestedMove || [.compact, .defragment, .disarm].contains(action.type) {
            try maintain(raft, list, action)
            try controller.answer()
        } else {
            let calls = try ChangeCalls(for: action, in: cluster, among: confirmed?.1)
            result = calls.result
            for call in calls.calls {
                if case .member(let effect) = call {
                    try controller.members.perform(effect, for: cluster)
                } else if let raft = confirmed?.0 {
                    try send(call, of: action, to: raft, &result)
                }
                try controller.answer()
            }
        }
        if action.type == .retire, let member = cluster.status.members.first(where: { $0.name == action.member }),
            let home = world.home(of: member, in: cluster), home.host.answers
        {
            life.require(home.data == nil, .quarantined, "\(member.name) is retired, and its data is not in quarantine")
        }
        life.count("change \(action.type.rawValue)")
        return result
    }

    private func send(_ call: ChangeCalls.Call, of action: ClusterAction, to raft: Raft, _ result: inout ChangeResult)
        throws
    {
        defer { world.connect() }
        do {
            switch call {
            case .add(let url):
                let id = MemberID(world.newID())
                try raft.addLearner(id, at: url, now: life.now)
                result.memberID = id.text
            case .promote(let id):
                life.require(
                    raft[id]?.name.contains("learner") != true, .learnersStay, "\(raft[id]?.name ?? "") is promoted")
                // The learner must apply a new entry first. No guard can notice a fault between that and the promotion;
                // such a fault has the effect of one just after the promotion, which other lives have.
                let before = raft.state.index
                raft.commit { _ in }
                try ChangeCalls.checkPromotion(
                    by: action, applied: raft.copied[id], leaderIndex: before)
                try raft.promote(id, hasIndex: raft.copied[id] ?? 0)
                life.require(raft.isQuorum(among: raft.voters), .quorumKept, "a promotion leaves no quorum")
            case .remove(let id):
                if let home = raft.home(of: id), home.serves {
                    controller.members.requireNoOtherChange(than: home, "leaves")
                }
                life.require(
                    raft.isQuorum(among: raft.voters.filter { $0.id != id }), .quorumKept,
                    "\(raft[id]?.name ?? "") is removed, and the others are no quorum")
                try raft.remove(id, now: life.now)
            case .update(let id, let url):
                life.require(raft[id]?.isLearner != true, .learnersStay, "a new peer URL gives a learner a vote")
                raft.update(id) { $0.peerURL = url }
            case .moveLeader(_, let id): (raft.leader, raft.term) = (id, raft.term + 1)
            case .downgrade(let version, _): try raft.downgrade(to: version)
            case .member: break
            }
        } catch is Raft.NotYet {
            throw YoungMembership()
        }
    }

    /// The work on databases and the change of the leader that a user requested.
    private func maintain(_ raft: Raft, _ list: ConfirmedMembers, _ action: ClusterAction) throws {
        let id = action.knownMemberID ?? 0
        switch action.type {
        case .compact:
            raft.commit { state in
                state.keys.compactRevision = max(state.keys.compactRevision, action.revision ?? 0)
                state.inUse = 1 << 20
            }
        case .disarm:
            if action.cause == .repair {
                let wrong = raft.connected.first { $0.data?.hasDiverged ?? false }
                life.require(wrong == nil, .alarmRefuted, "\(wrong?.name ?? "") has other data")
                life.count("the alarm CORRUPT ends")
            }
            raft.commit { $0.alarms.removeAll { $0 == action.alarm } }
        case .defragment:
            guard let home = world.homes.first(where: { $0.data?.id == id && $0.answers }) else {
                throw ChangeRefusal(reason: "MemberMissing", description: "\(action.member) cannot be defragmented")
            }
            let inUse = home.data?.state.inUse ?? 0
            try ChangeCalls.checkDefragmentation(by: action, among: list)
            try ChangeCalls.checkRoom(for: action, free: ByteCount(home.host.isDiskFull ? 0 : 1 << 40), inUse: inUse)
            // A cluster that rejects all writes may pause.
            if !list.isFull { controller.members.requireDispensable(home, "is defragmented") }
            home.data?.fileSize = inUse
        default: if let next = list.successor(of: id) { (raft.leader, raft.term) = (next.id, raft.term + 1) }
        }
    }
}
