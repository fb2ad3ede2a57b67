import Model

/// The one verdict on the data of the members, from their revisions, key counts, hashes, users and leases together.
struct MajorityVerdict {
    /// The voters of a majority whose values were found equal; none without such a majority.
    let trusted: Set<Int>
    /// The groups that differ without a majority; the first one is not behind another one.
    let groups: [[Int]]
    let outvoted: Set<Int>
    private let disagreements: [Disagreement]
    private let observation: ConsistencyObservation

    init(of observation: ConsistencyObservation) {
        let (revisions, values): (RevisionComparison, Comparison) = (.init(of: observation), .init(of: observation))
        let found: [Disagreement] =
            revisions.disagreements + values.disagreements + InventoryComparison(of: observation).disagreements
        let all: [Disagreement] = found.compactMap { $0.withinClusters(of: observation) }
        let sorted: MemberGroups = MemberGroups(of: observation, by: all.filter(\.isConfirmed))
        let behind: Set<Int> = revisions.behind
        (self.observation, disagreements, outvoted) = (observation, all, sorted.outvoted)
        groups = sorted.undecided.filter(behind.isDisjoint) + sorted.undecided.filter { !behind.isDisjoint(with: $0) }
        let equal: Set<Int>? = values.equalVoters.map { $0.subtracting(sorted.outvoted) }.first { group in
            group.count >= observation.quorum && !all.contains { $0.pairs.contains { $0.isSubset(of: group) } }
        }
        // An open hint is newer than the hashes.
        trusted = groups.isEmpty && observation.hint == nil ? equal ?? [] : []
    }

    /// One finding for each kind of evidence that shows a difference.
    func findings(_ remedies: Remedies) -> [Finding] {
        disagreements.map { found in
            let wrong: Set<Int> = found.isConfirmed ? outvoted : MemberGroups(of: observation, by: [found]).outvoted
            let named: [String] = observation.names(of: found.members.intersection(wrong))
            let members: [String] = named.isEmpty ? observation.names(of: found.members) : named
            let verb: String = !found.isConfirmed ? "may hold" : named.count == 1 ? "holds" : "hold"
            let message: String =
                "\(named.isEmpty ? "the members" : named.listed) \(verb) different \(found.subject)\(found.detail)"
            guard found.isConfirmed else {
                return Finding(
                    found.code, .warning, members: members, "\(message); not confirmed yet",
                    remedy: "Wait for the next inspection. It confirms the difference or clears it.")
            }
            guard groups.isEmpty else {
                let names: [[String]] = groups.map { observation.names(of: $0) }
                let shown: String = names.map { "(\($0.listed))" }.listed
                return Finding(
                    found.code, .critical, members: members,
                    "\(message); no majority of the voting members shows which of the groups \(shown) is right",
                    remedy: remedies.compareData(of: names.compactMap(\.first)))
            }
            return Finding(
                found.code, .critical, members: members, message,
                remedy: trusted.isEmpty
                    ? Remedies.awaitMajority
                    : remedies.replace(observation.names(of: outvoted), from: observation.names(of: trusted)))
        }
    }
}
