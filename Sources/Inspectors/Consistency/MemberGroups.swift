import Model

/// Sorts the members into groups that agree, and names the wrong ones if a majority of the voters does.
///
/// A member is outvoted if it differs from each member of a majority that has no difference within itself. Two majorities
/// share a member, so no member of an agreeing majority can be outvoted. Voters that give no answer count towards the size
/// of a majority, and the leader is a member like the others.
struct MemberGroups {
    /// The members that a majority has outvoted; none if any difference remains without them.
    let outvoted: Set<Int>
    /// The groups that differ without a majority, the largest one first; none if there is a majority or no difference.
    let undecided: [[Int]]

    init(of observation: ConsistencyObservation, by disagreements: [Disagreement]) {
        let pairs: Set<Disagreement.Pair> = Set(disagreements.flatMap(\.pairs))
        let involved: [Int] = Set(pairs.joined()).sorted()
        let voters: [Int] = involved.filter { !observation.members[$0].isLearner }
        let named: [Int] = involved.filter { member in
            let opponents: [Int] = voters.filter { pairs.contains([$0, member]) }
            // One voter is no better witness than its learner.
            return Self.groups(of: opponents, pairs).contains { $0.count >= max(2, observation.quorum) }
        }
        let isDecided: Bool = !observation.isSplit && pairs.allSatisfy { !$0.isDisjoint(with: named) }
        outvoted = isDecided ? Set(named) : []
        undecided = isDecided ? [] : Self.groups(of: involved, pairs).sorted { $0.count > $1.count }
    }

    private static func groups(of members: [Int], _ pairs: Set<Disagreement.Pair>) -> [[Int]] {
        var groups: [[Int]] = []
        for member in members {
            if let index = groups.firstIndex(where: { $0.allSatisfy { !pairs.contains([$0, member]) } }) {
                groups[index].append(member)
            } else {
                groups.append([member])
            }
        }
        return groups
    }
}
