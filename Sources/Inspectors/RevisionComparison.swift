import Model

/// Judges the members' revisions by two kinds of evidence that a healthy cluster never gives.
struct RevisionComparison {
    private let observation: ConsistencyObservation
    private let remedies: Remedies

    init(of observation: ConsistencyObservation, _ remedies: Remedies) {
        self.observation = observation
        self.remedies = remedies
    }

    var findings: [Finding] {
        bracketFindings + sampleFindings
    }

    /// The findings for members whose linearizable reads returned a revision that is too old or too new.
    ///
    /// A linearizable read returns at least the revision of every linearizable read before it, and at most that of
    /// every one after it. A member that violates this in two brackets holds a different history.
    private var bracketFindings: [Finding] {
        observation.members.indices.compactMap { index in
            let violations = observation.brackets.map { violation(at: index, in: $0) }
            guard let last = violations.last, let violation = last else { return nil }
            let name = observation.members[index].name
            guard violations.count >= 2, violations.suffix(2).allSatisfy({ $0 != nil }) else {
                return Finding(
                    .revisionOutOfBracket, .warning, members: [name],
                    "\(Majority.headline([name], isConfirmed: false)): it \(violation); seen once, not confirmed yet",
                    remedy: "Wait for the next inspection. It confirms the difference or clears it.")
            }
            return Finding(
                .revisionOutOfBracket, .critical, members: [name],
                "\(Majority.headline([name])): it \(violation); seen twice",
                remedy: remedies.replace([name]))
        }
    }

    private func violation(at index: Int, in bracket: RevisionBracket) -> String? {
        guard index < bracket.members.count, let own = bracket.members[index].answer else { return nil }
        if let before = bracket.before.answer, own < before {
            return "returned revision \(own) for a linearizable read that began after revision \(before) was confirmed"
        }
        if let after = bracket.after.answer, own > after {
            return "returned revision \(own), but the cluster was at revision \(after) afterwards"
        }
        return nil
    }

    /// The findings for members that differ although they applied the same raft entries.
    ///
    /// Members with the same applied raft index have applied the same entries. Their revisions are equal unless one of
    /// them applied an entry differently. An index that moved between the two samples is ignored, because the fields of
    /// a Status are not read at one instant.
    private var sampleFindings: [Finding] {
        let still = observation.members.compactMap { member -> (name: String, applied: UInt64, revision: Int64)? in
            let samples = member.samples.compactMap(\.answer)
            guard samples.count >= 2, let first = samples.first,
                samples.allSatisfy({
                    $0.raftAppliedIndex == first.raftAppliedIndex && $0.revision == first.revision
                        && $0.clusterID == first.clusterID
                })
            else { return nil }
            return (member.name, first.raftAppliedIndex, first.revision)
        }
        return Dictionary(grouping: still, by: \.applied).sorted { $0.key < $1.key }.compactMap { applied, members in
            let byRevision = Dictionary(grouping: members, by: \.revision)
            guard byRevision.count > 1 else { return nil }
            let majority = Majority(of: byRevision.mapValues { $0.map(\.name) })
            let shown = members.map { "\($0.name): \($0.revision)" }.joined(separator: "; ")
            return Finding(
                .revisionsDiffer, .critical, members: majority.minority ?? members.map(\.name),
                "\(Majority.headline(majority.minority)): the revisions differ at the same applied raft index \(applied) (\(shown))"
                    + (majority.minority == nil ? "; no majority shows which is right" : ""),
                remedy: majority.remedy(remedies))
        }
    }
}

/// The majority among members that are grouped by the data they hold.
struct Majority {
    /// The members outside the majority; nil if no majority of at least two members exists.
    let minority: [String]?
    /// One member of each group.
    private let examples: [String]

    init<Holding: Hashable>(of groups: [Holding: [String]]) {
        let total = groups.values.reduce(0) { $0 + $1.count }
        let winner = groups.first { $0.value.count * 2 > total && $0.value.count >= 2 }
        minority = winner.map { winner in groups.filter { $0.key != winner.key }.flatMap(\.value).sorted() }
        examples = groups.values.compactMap { $0.min() }.sorted()
    }

    /// The beginning of a finding about members that differ from the majority, or about all if there is none.
    static func headline(_ minority: [String]?, in what: String = "data", isConfirmed: Bool = true) -> String {
        let verb = !isConfirmed ? "may hold" : minority?.count == 1 ? "holds" : "hold"
        return "\(minority?.listed ?? "the members") \(verb) different \(what)"
    }

    /// What to do about the members that differ.
    func remedy(_ remedies: Remedies) -> Remedy {
        minority.map(remedies.replace) ?? remedies.compareData(of: examples)
    }
}
