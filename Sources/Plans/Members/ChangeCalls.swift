package import Model

/// The calls that make a stored change of a cluster's members, decided with a member list that was just confirmed.
///
/// Each change can be repeated: what an interrupted attempt has done already is found by the member's ID or peer URL.
package struct ChangeCalls: Equatable, Sendable {
    /// One request to etcd, or an effect on a member's host.
    package enum Call: Equatable, Sendable {
        /// Adds a learner; its ID belongs into the result.
        case add(peerURL: String)
        /// Gives a learner a vote after it has applied a new entry of the log.
        ///
        /// A follower forwards the call without the token, so only the leader is asked.
        case promote(MemberID)
        case remove(MemberID)
        case update(MemberID, peerURL: String)
        case moveLeader(from: MemberID, to: MemberID)
        /// Enables a downgrade to a minor version, or cancels it for nil, at a member that serves.
        case downgrade(to: String?, at: MemberID)
        /// The outcome of a retirement is the message of the result.
        case member(MemberEffect)
    }

    /// The free space that must remain beside the copy of a database.
    private static let spareSpace: Int64 = 64 << 20

    /// What is done, in this order.
    package private(set) var calls: [Call] = []
    /// The result if all calls succeed.
    package private(set) var result: ChangeResult = ChangeResult()

    /// Whether the members must be asked for their list before a change.
    ///
    /// The only member has no others to ask, and may not serve because of the settings that it loses now.
    package static func needsList(for action: ClusterAction, in cluster: EtcdCluster) -> Bool {
        guard action.type == .restart else { return true }
        // No quorum needs a member of `spec.learners`.
        return cluster.status.members.count > 1 && !cluster.status.hasLearner(named: action.member)
            && !isRestartRepeated(action, in: cluster)
    }

    /// Decides the calls.
    ///
    /// - Parameters:
    ///   - action: A change of the member list, the leader or a process; work on databases is not decided here.
    ///   - cluster: The record with the stored change.
    ///   - confirmed: The members; nil if ``needsList(for:in:)`` is false.
    ///   - differing: For a member that joins, the IDs of those that hold different data, in hexadecimal.
    /// - Throws: `ChangeRefusal` if the quorum or data would be at risk.
    package init(
        for action: ClusterAction, in cluster: EtcdCluster, among confirmed: ConfirmedMembers?, differing: [String] = []
    ) throws(ChangeRefusal) {
        let id = action.knownMemberID
        if action.type == .restart, !Self.needsList(for: action, in: cluster) {
            guard !Self.isRestartRepeated(action, in: cluster) else {
                result.message = "restarted \(action.member)"
                return
            }
            try restart(action, in: cluster)
            return
        }
        guard let list = confirmed else {
            throw ChangeRefusal(reason: "NoQuorum", description: "no member of \(cluster.displayName) serves")
        }
        switch action.type {
        case .join: try join(try Self.planned(action, in: cluster), cluster, list, differing: differing)
        case .promote:
            let member = try Self.listed(action, in: list)
            guard !ClusterLearners.isName(member.name, of: cluster.metadata.name) else {
                throw ChangeRefusal(reason: "NotSupported", description: "\(member.name) stays a learner")
            }
            guard !member.isLearner || list.leaderAnswers else {
                throw ChangeRefusal(reason: "NoLeader", description: "the leader does not answer")
            }
            // etcd also promotes a learner that is down, and the quorum may then need its vote.
            guard !member.isLearner || member.answers else {
                throw ChangeRefusal(reason: "MemberMissing", description: "\(action.member) does not answer")
            }
            if member.isLearner { calls = [.promote(member.id)] }
            result.message = "\(action.member) has a vote"
        case .moveLeader:
            let next = handOver(to: list.successor(of: id), in: list)
            result.message =
                next.map { "\($0) leads instead of \(action.member)" } ?? "\(action.member) is not the leader"
        case .remove:
            if let member = list.members.first(where: { $0.id == action.knownMemberID }) {
                if !member.isLearner { try QuorumGuard.checkRemoval(of: member.id, among: list.voters) }
                // A log that contains the member's own removal is of no use for a recovery.
                let own = cluster.status.learners.filter { member.isLearner && member.peerURLs.contains($0.peerURL) }
                calls = own.map { .member(.stopMember($0)) } + [.remove(member.id)]
            }
            result.message = "removed \(action.member) from the member list"
        case .retire: try retire(try Self.planned(action, in: cluster), for: action, list)
        case .restart:
            if let id { try QuorumGuard.checkStop(of: id, among: list.voters) }
            storePeerURLs(before: try Self.planned(action, in: cluster), of: cluster, list)
            handOver(to: list.successor(of: id), in: list)
            try restart(action, in: cluster)
        case .stop:
            if let id { try QuorumGuard.checkStop(of: id, among: list.voters) }
            let next = handOver(to: list.successor(of: id), in: list)
            calls.append(.member(.stopMember(try Self.planned(action, in: cluster))))
            result.message = "stopped \(action.member): \(action.reason)" + (next.map { "; \($0) leads instead" } ?? "")
        case .changePeerURL:
            // The member listens at both URLs already.
            let own: MemberStatus = try Self.planned(action, in: cluster)
            let url: String = own.isMoved(toTLS: cluster.spec.tls != nil) ? own.peerURL : own.otherPeerURL
            let member: ConfirmedMembers.Entry = try Self.listed(action, in: list)
            guard !member.isLearner, !own.otherPeerURL.isEmpty else {
                throw ChangeRefusal(reason: "NotReady", description: "\(action.member) cannot change its address yet")
            }
            // Another member can list another URL, so this list does not show that the change is made.
            calls = [.update(member.id, peerURL: url)]
            result.peerURL = url
            result.message = "the members reach \(action.member) at \(url)"
        case .enableDowngrade:
            guard let line = cluster.status.downgradingTo else {
                throw ChangeRefusal(reason: "NotReady", description: "the change names no version")
            }
            calls = [.downgrade(to: line, at: id ?? 0)]
            result.message = "etcd converts its data to \(line)"
        case .cancelDowngrade:
            calls = [.downgrade(to: nil, at: id ?? 0)]
            result.message = action.reason
        case .disarm, .compact, .defragment:
            throw ChangeRefusal(reason: "NotSupported", description: "\(action.type.rawValue) is not supported")
        }
    }

    // MARK: Guards that need answers during the change

    /// Whether a learner has applied an entry that the leader added after `leaderIndex`; nil means no answer.
    package static func follows(applied: UInt64?, leaderIndex: UInt64) -> Bool {
        applied.map { $0 > leaderIndex } ?? false
    }

    /// Checks that a learner follows the leader, just before ``Call/promote(_:)``.
    ///
    /// A learner that cannot reach the others still answers and names a leader, and etcd would promote it.
    package static func checkPromotion(
        by action: ClusterAction, applied: UInt64?, leaderIndex: UInt64
    ) throws(ChangeRefusal) {
        guard follows(applied: applied, leaderIndex: leaderIndex) else {
            throw ChangeRefusal(
                reason: "NotReady", description: "\(action.member) gets no vote, because it does not follow the leader")
        }
    }

    /// Checks that the others can do without a member, which answers nothing while it is defragmented.
    package static func checkDefragmentation(by action: ClusterAction, among list: ConfirmedMembers)
        throws(ChangeRefusal)
    {
        try QuorumGuard.checkDefragmentation(
            of: try listed(action, in: list).id, among: list.voters, isFull: list.isFull)
    }

    /// Checks that the disk of a member has room for the copy that a defragmentation makes of the bytes in use.
    package static func checkRoom(for action: ClusterAction, free: ByteCount, inUse: Int64) throws(ChangeRefusal) {
        guard free.bytes > inUse + spareSpace else {
            throw ChangeRefusal(
                reason: "DiskFull",
                description: "\(action.member) is not defragmented: its disk has \(free.rounded) free, and the copy "
                    + "of its database needs \(ByteCount(inUse).rounded)")
        }
    }

    // MARK: The calls of single changes

    /// Adds a learner, after making sure that the leader has the right data, because the new member copies it.
    ///
    /// The plan replaces wrong members before, but not those that have started since the last comparison, nor those
    /// that others run.
    private mutating func join(
        _ member: MemberStatus, _ cluster: EtcdCluster, _ list: ConfirmedMembers, differing: [String]
    ) throws(ChangeRefusal) {
        if let known = list.members.first(where: { $0.peerURLs.contains(member.peerURL) }) {
            result = ChangeResult(memberID: known.id.text, message: "\(member.name) was added already")
            return
        }
        try makeRoomForLearner(in: cluster, list)
        if list.voters.count > 1, list.leader != .noMember, differing.contains(list.leader.text),
            handOver(to: list.successor(of: list.leader, except: differing), in: list) == nil
        {
            throw ChangeRefusal(
                reason: "MembersDiffer",
                description: "no member is added, because the leader has wrong data and no other member can lead")
        }
        if cluster.status.hasLearner(named: member.name) {
            calls.append(.member(.retire(member, for: .repair, reason: "\(member.name) copies the data again")))
        }
        calls.append(.add(peerURL: member.peerURL))
        result.message = "added \(member.name) as a learner"
    }

    /// Removes the learner that an interrupted join of another member has left, because etcd allows only one.
    ///
    /// That member joins again later. Any other learner stays: a user may have added it, and be about to start it.
    private mutating func makeRoomForLearner(in cluster: EtcdCluster, _ list: ConfirmedMembers) throws(ChangeRefusal) {
        let waiting = cluster.hostedMembers.filter { !$0.mayRun }.map(\.peerURL)
        var others: [ConfirmedMembers.Entry] = []
        for learner in list.members where learner.isLearner {
            let isLeft = learner.name.isEmpty && learner.peerURLs.contains(where: waiting.contains)
            if isLeft { calls.append(.remove(learner.id)) } else { others.append(learner) }
        }
        // etcd 3.6 can allow more.
        let stray = others.first { other in !cluster.hostedMembers.contains { other.peerURLs.contains($0.peerURL) } }
        guard let stray, others.count >= ClusterLearners.limit(with: cluster.spec.args) else { return }
        let name = stray.name.isEmpty ? stray.id.text : stray.name
        let removal = cluster.metadata.command("remove-member \(cluster.metadata.name) \(name)")
        throw ChangeRefusal(
            reason: "UnplannedMembers",
            description: "etcd accepts no new member beside the learner \(name.inert), which the controller does not "
                + "run; remove it with \(Remedy(inOrder: [removal]))")
    }

    private mutating func retire(
        _ member: MemberStatus, for action: ClusterAction, _ list: ConfirmedMembers
    ) throws(ChangeRefusal) {
        if member.id.isEmpty {
            // An interrupted attempt may have added it as a learner.
            if let added = list.members.first(where: { $0.peerURLs.contains(member.peerURL) }) {
                calls = [.remove(added.id)]
            }
        } else if list.members.contains(where: { $0.id == member.knownID }) {
            // A member that loses its data must not return under its ID: it would have forgotten its votes.
            throw ChangeRefusal(
                reason: "StillMember", description: "\(member.name) is still in the member list, so its data stays")
        }
        calls.append(.member(.retire(member, for: action.cause, reason: action.reason)))
    }

    /// Gives each voter its peer URL again, when the first member is prepared for the upgrade from etcd 3.5.
    ///
    /// Up to 3.5.19, a new URL reaches only the v2 store, and 3.6 would continue with the former one in the database.
    private mutating func storePeerURLs(before member: MemberStatus, of cluster: EtcdCluster, _ list: ConfirmedMembers)
    {
        let lines: [Int?] = cluster.plannedMembers.map { EtcdVersion($0.settings?.version ?? "")?.minor }
        guard member.settings?.forcesRaftSnapshot == true, lines.allSatisfy({ $0 == 5 }) else { return }
        for voter in list.members where !voter.isLearner && voter.peerURLs.count == 1 {
            calls.append(.update(voter.id, peerURL: voter.peerURLs[0]))
        }
    }

    private mutating func restart(_ action: ClusterAction, in cluster: EtcdCluster) throws(ChangeRefusal) {
        let isHanging = action.cause == .repair
        calls.append(.member(.restart(try Self.planned(action, in: cluster), capturingStack: isHanging)))
        result.message = "restarted \(action.member): \(action.reason)"
    }

    /// Transfers the leadership if there is a successor, and returns its name.
    @discardableResult
    private mutating func handOver(to next: ConfirmedMembers.Entry?, in list: ConfirmedMembers) -> String? {
        if let next { calls.append(.moveLeader(from: list.leader, to: next.id)) }
        return next?.name
    }

    /// Whether the member was already restarted for this action, before the controller itself was restarted.
    private static func isRestartRepeated(_ action: ClusterAction, in cluster: EtcdCluster) -> Bool {
        guard action.cause == .operation, let decided = action.startTime,
            let start = cluster.hostedMembers.first(where: { $0.name == action.member })?.startTime
        else { return false }
        return start > decided
    }

    private static func planned(_ action: ClusterAction, in cluster: EtcdCluster) throws(ChangeRefusal) -> MemberStatus
    {
        guard let member = cluster.hostedMembers.first(where: { $0.name == action.member }) else {
            throw ChangeRefusal(reason: "MemberMissing", description: "the record has no member \(action.member)")
        }
        return member
    }

    private static func listed(
        _ action: ClusterAction, in list: ConfirmedMembers
    ) throws(ChangeRefusal) -> ConfirmedMembers.Entry {
        guard let member = list.members.first(where: { $0.id == action.knownMemberID }) else {
            throw ChangeRefusal(reason: "MemberMissing", description: "\(action.member) is not in the member list")
        }
        return member
    }
}
