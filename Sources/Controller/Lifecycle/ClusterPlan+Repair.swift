import Model
import Plans

/// How damaged and hanging members are repaired.
extension ClusterPlan {
    /// How long a process may run without serving, while others serve, before it is restarted.
    static let hangLimit = Duration.seconds(60)
    /// How long a member may read its data after a start; several GiB take minutes on a slow disk.
    static let startLimit = Duration.seconds(900)
    /// How often in a row a process may end for an unknown reason before its data is given up.
    static let crashLimit = 8

    /// Replaces a member that lost its data or whose data is wrong, and restarts one that hangs.
    var repair: Decision? {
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
            return .act(ClusterAction(.remove, member.name, id: member.id, for: .repair, because: loss))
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
                member.servingTime != nil || process.startTime.map { since - $0 > Self.hangLimit / 2 } ?? true
            let limit = hasServed ? Self.hangLimit : Self.startLimit
            guard situation.now - since >= limit else { continue }
            return .act(
                ClusterAction(
                    .restart, member.name, id: member.id, for: .repair,
                    because: "\(member.name) runs but has not served for \(limit.goText)"))
        }
        return delay
    }

    /// What comes before a member joins or gets a vote: with a copy of wrong data, the majority would be wrong.
    var correction: Decision? { situation.accused.isEmpty ? doubt : repair }

    /// Says that members neither join nor leave, because chance would decide which data is right.
    var doubt: Decision? {
        guard situation.isUndecided else { return nil }
        return .stop(
            reason: "MembersDiffer",
            "no member joins or leaves, because the members hold different data and it is unknown which is right")
    }

    /// Says that members vote which Lodestone does not run; otherwise the members would seem to match the spec.
    var intrusion: Decision? {
        let others = situation.voters.filter { voter in !situation.planned.contains { $0.name == voter.name } }
        guard !others.isEmpty else { return nil }
        let names = others.map { "\($0.name.inert) (ID \(String($0.id ?? 0, radix: 16)))" }.joined(separator: ", ")
        let removals = others.map { situation.metadata.command("remove-member \(situation.metadata.name) \($0.name)") }
        return .stop(
            reason: "UnplannedMembers",
            "spec.size is \(situation.size), but \(situation.voters.count) members vote; no machine that answers has "
                + "\(names). Start its machine, or remove it with \(Remedy(inOrder: removals))")
    }

    /// Whether the others have a quorum without a member.
    private func canLeave(_ name: String) -> Bool {
        let voters = situation.electorate
        guard let id = voters.first(where: { $0.name == name })?.id else { return true }
        return (try? QuorumGuard.checkRemoval(of: id, among: voters)) != nil
    }

    /// Why a member cannot continue with its data; nil if it can.
    func loss(of member: MemberStatus) -> String? {
        if situation.accused.contains(member.name) {
            return "the data of \(member.name) differs from the majority"
        }
        switch situation.processes[member.name]?.trouble {
        case .dataLost: return "\(member.name) lost its data"
        case .dataDamaged: return "the data of \(member.name) is damaged"
        case .crashing(let times) where times >= Self.crashLimit:
            return "\(member.name) ended \(times) times in a row"
        default: return nil
        }
    }
}
