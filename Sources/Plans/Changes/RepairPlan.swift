import Inspectors
import Model

/// How damaged and hanging members are repaired.
///
/// A member that runs but does not serve for a minute is restarted. Until it has served once after a start, it has 15
/// minutes, because a large database takes long to read.
///
/// Without a quorum, only the member of a cluster of one is restarted: after 15 minutes without an answer, if it has
/// served since its start. Several members may have a quorum that the controller does not reach, so the status names
/// their processes instead. With users, it can do so only while some member answers, because no member issues a token
/// without a quorum.
struct RepairPlan {
    typealias Decision = ClusterPlan.Decision

    /// How long a replacement waits for the names of the differing keys, while the member gives wrong answers.
    private static let keyPatience: Duration = .seconds(30)

    let situation: ClusterSituation

    /// Replaces a member that lost its data or whose data is wrong, and restarts one that hangs.
    var next: Decision? {
        let members = situation.planned.filter { !$0.isJoining }
        let serving = situation.health?.servingMembers ?? []
        var delay: Decision?
        // The quorum may need a member with wrong data until one that does not serve has left.
        for member in members.filter({ !serving.contains($0.name) }) + members.filter({ serving.contains($0.name) }) {
            guard let loss = loss(of: member) else { continue }
            guard situation.spec.repair == .automatic else {
                return .stop(reason: "RepairIsManual", "\(loss); it is not replaced because spec.repair is Manual")
            }
            guard members.count > 1 else { return nil }
            // It stays until the others serve, so one of them that hangs is restarted below.
            guard canLeave(member.name) else {
                delay = .wait(
                    reason: "MembersMissing", "\(loss); it is replaced when the others serve\(situation.missing)")
                continue
            }
            var reason: String = loss
            if situation.outvoted.contains(member.name), let since = situation.outvotedTime {
                let keys: String? = situation.differences[member.name]?.extraKeys(of: member.name)
                if keys == nil, situation.allServe, (.zero..<Self.keyPatience).contains(situation.now - since) {
                    return .wait(reason: "MembersDiffer", "\(loss); it is replaced when the differing keys are known")
                }
                reason += "; \(keys ?? "it may have keys that the others lack"); its data stays in quarantine"
            }
            return .act(ClusterAction(.remove, member.name, id: member.id, for: .repair, because: reason))
        }
        // A cluster that has to lose a member loses the one that hangs.
        guard situation.spec.repair == .automatic, members.count > 1, members.count <= situation.size else {
            return delay
        }
        for member in members {
            guard let since = member.unhealthyTime, let process = situation.processes[member.name], process.pid != nil
            else { continue }
            // A member that has not served since its start may still be reading its data.
            let hasServed =
                member.servingTime != nil || process.startTime.map { since - $0 > MemberLimits.hang / 2 } ?? true
            let limit = hasServed ? MemberLimits.hang : MemberLimits.start
            guard situation.now - since >= limit else { continue }
            return .act(
                ClusterAction(
                    .restart, member.name, id: member.id, for: .repair,
                    because: "\(member.name) runs but has not served for \(limit.goText)"))
        }
        return delay
    }

    /// Restarts the only member if it hangs, and otherwise names the processes that a person may have to end.
    ///
    /// One of several members is never restarted: the members may have a quorum that the controller does not reach, and
    /// one that restarts without a quorum no longer answers serializable reads.
    var withoutQuorum: Decision {
        var message = "the members are not changed while no quorum serves"
        // A member that joins has no vote, unless its promotion has begun. Until it starts, it is also listed by its ID.
        let members: [MemberStatus] =
            situation.planned.contains(where: \.isJoining) ? situation.planned : situation.status.members
        let isPromoting: Bool = situation.status.action?.type == .promote
        let count: Int = members.count { $0.isVoter || isPromoting }
        // Without a quorum no member issues a token, so all of them can seem to hang.
        let mayLackToken =
            situation.spec.auth != nil && count > 1 && situation.voters.allSatisfy { $0.status.answer == nil }
        for member in situation.planned where !mayLackToken {
            // A member that has not served since its start may be reading its data, or waiting for the others.
            let limit = member.servingTime == nil ? MemberLimits.start : MemberLimits.hang
            guard let since = member.unhealthyTime, situation.now - since >= limit,
                let pid = situation.processes[member.name]?.pid,
                let seen = situation.health?.members.first(where: { $0.name == member.name }),
                seen.connection.answer != nil, seen.status.failure?.failureClass == .timeout
            else { continue }
            if count == 1, situation.spec.repair == .automatic, member.servingTime != nil,
                situation.status.action?.type != .defragment, situation.now - since >= MemberLimits.start
            {
                let reason = "\(member.name) runs but has not served for \(MemberLimits.start.goText)"
                return .act(ClusterAction(.restart, member.name, id: member.id, for: .repair, because: reason))
            }
            message +=
                ". \(member.name) runs but does not answer; if its log shows no progress, run `kill -9 \(shell: pid)` on "
                + "machine \(member.hostName) to restart it with its data"
        }
        return .wait(reason: "NoQuorum", message)
    }

    /// Ends the alarm CORRUPT when the members hold the same data again; etcd would reject writes for ever.
    ///
    /// One member agrees with itself whatever it holds, so only a person ends the alarm there.
    var reopening: Decision? {
        guard situation.spec.repair == .automatic, situation.voters.count > 1, !situation.status.isFollowing,
            !situation.planned.contains(where: \.isJoining)
        else { return nil }
        return disarming
    }

    /// Disarms the next alarm CORRUPT; nil without one, and while the members are not proven to agree.
    var disarming: Decision? {
        guard situation.isAlarmRefuted, situation.allServe, let alarm = situation.members(with: .corrupt).first else {
            return nil
        }
        return .act(
            ClusterAction(
                .disarm, alarm.name, id: alarm.id.text, for: .repair,
                because: "a comparison since the alarm has shown that all members hold the same data"))
    }

    /// What comes before a member joins or gets a vote: with a copy of wrong data, the majority would be wrong.
    var correction: Decision? {
        situation.outvoted.allSatisfy(situation.status.hasLearner(named:)) ? doubt : next
    }

    /// Says that members neither join nor leave, because chance would decide which data is right.
    var doubt: Decision? {
        guard situation.isUndecided else { return nil }
        return .stop(
            reason: "MembersDiffer",
            "no member joins or leaves, because the members hold different data and it is unknown which is right")
    }

    /// Whether the others have a quorum without a member.
    private func canLeave(_ name: String) -> Bool {
        let voters = situation.electorate
        guard let id = voters.first(where: { $0.name == name })?.id else { return true }
        return (try? QuorumGuard.checkRemoval(of: id, among: voters)) != nil
    }

    /// Why a member cannot continue with its data; nil if it can.
    func loss(of member: MemberStatus) -> String? {
        if situation.outvoted.contains(member.name) {
            return "the data of \(member.name) differs from the majority"
        }
        if member.lacksVote == true { return "\(member.name) is listed as a voter, but has no vote" }
        switch situation.processes[member.name]?.trouble {
        case .dataLost: return "\(member.name) lost its data"
        case .dataDamaged: return "the data of \(member.name) is damaged"
        case .crashing(let times) where times >= MemberLimits.crashes:
            return "\(member.name) ended \(times) times in a row"
        default: return nil
        }
    }
}
