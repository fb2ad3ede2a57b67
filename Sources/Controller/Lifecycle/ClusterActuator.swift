import ControllerRuntime
import Etcd
import Model
import Observers
import Plans

/// Makes one stored change to a cluster's members.
///
/// Each change can be repeated: what an interrupted attempt has done already is found by the member's ID or peer URL.
struct ClusterActuator: Sendable {
    let services: ControllerServices
    /// The cluster with the stored change and the stored settings of its members.
    let cluster: EtcdCluster

    /// Makes the change.
    ///
    /// - Throws: `ChangeRefusal` if the quorum would be at risk; errors of etcd and of the member's machine.
    func perform(_ action: ClusterAction) async throws -> ChangeResult {
        switch action.type {
        case .join: try await join(action)
        case .promote: try await promote(action)
        case .moveLeader: try await moveLeader(action)
        case .remove: try await remove(action)
        case .retire: try await retire(action)
        case .restart: try await restart(action)
        case .disarm: try await disarm(action)
        case .changePeerURL: try await changePeerURL(action)
        case .compact: try await compact(action)
        case .defragment: try await defragment(action)
        case .stop:
            throw ChangeRefusal(reason: "NotSupported", description: "\(action.type.rawValue) is not supported")
        }
    }

    // MARK: Membership

    private func join(_ action: ClusterAction) async throws -> ChangeResult {
        let member = try planned(action.member)
        let membership = try await membership()
        if let known = membership.members.first(where: { $0.peerURLs.contains(member.peerURL) }) {
            return ChangeResult(memberID: known.idText, message: "\(member.name) was added already")
        }
        try await requireRightLeader(in: membership)
        let added = try await membership.client.memberAdd(peerURLs: [member.peerURL], isLearner: true)
        return ChangeResult(memberID: added.member.idText, message: "added \(member.name) as a learner")
    }

    private func promote(_ action: ClusterAction) async throws -> ChangeResult {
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

    private func remove(_ action: ClusterAction) async throws -> ChangeResult {
        let membership = try await membership()
        if let member = membership.members.first(where: { $0.idText == action.memberID }) {
            if !member.isLearner { try QuorumGuard.checkRemoval(of: member.id, among: membership.voters) }
            try await membership.client.memberRemove(member.id)
        }
        return ChangeResult(message: "removed \(action.member) from the member list")
    }

    private func moveLeader(_ action: ClusterAction) async throws -> ChangeResult {
        if action.cause == .operation { return try await moveLeaderOnRequest(action) }
        let membership = try await membership()
        guard let target = try await handOver(from: UInt64(action.memberID, radix: 16), in: membership) else {
            return ChangeResult(message: "\(action.member) is not the leader")
        }
        return ChangeResult(message: "\(target) leads instead of \(action.member)")
    }

    // MARK: Processes

    private func retire(_ action: ClusterAction) async throws -> ChangeResult {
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
            message: try await services.local.retire(member, of: cluster, for: action.cause, reason: action.reason))
    }

    private func restart(_ action: ClusterAction) async throws -> ChangeResult {
        if isRestartRepeated(action) { return ChangeResult(message: "restarted \(action.member)") }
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
        try await services.local.restart(member, of: cluster, capturingStack: isHanging)
        try await confirmBothWays(member)
        return ChangeResult(message: "restarted \(action.member): \(action.reason)")
    }

    private func disarm(_ action: ClusterAction) async throws -> ChangeResult {
        guard let id = UInt64(action.memberID, radix: 16) else { return ChangeResult() }
        // A freeze is an alarm of no member.
        let isFreeze = action.member.isEmpty && RaisedAlarm(kind: .corrupt, memberID: id).isFreeze
        try await membership().client.deactivateAlarm(EtcdAlarm(memberID: id, kind: isFreeze ? .corrupt : .noSpace))
        return ChangeResult(
            message: "\(isFreeze ? "ended the freeze" : "disarmed the alarm NOSPACE"): \(action.reason)")
    }

    func planned(_ name: String) throws(ChangeRefusal) -> MemberStatus {
        guard let member = cluster.plannedMembers.first(where: { $0.name == name }) else {
            throw ChangeRefusal(reason: "MemberMissing", description: "the record has no member \(name)")
        }
        return member
    }
}
