import Model

/// Compares the members' revisions by two kinds of evidence that a healthy cluster never gives.
struct RevisionComparison {
    private let observation: ConsistencyObservation

    init(of observation: ConsistencyObservation) { self.observation = observation }

    var disagreements: [Disagreement] { [ofBrackets].compactMap(\.self) + ofSamples }

    /// The members that had a lower revision than another one in the last bracket.
    var behind: Set<Int> { Set(observation.brackets.last?.violations.map(\.behind) ?? []) }

    /// Members that violate the order of linearizable reads in two brackets hold different histories.
    private var ofBrackets: Disagreement? {
        let seen: [Set<Disagreement.Pair>] = observation.brackets.suffix(2).map { bracket in
            Set(bracket.violations.map { [$0.behind, $0.ahead] })
        }
        guard let pairs = seen.last, !pairs.isEmpty, let reads = observation.brackets.last?.members else { return nil }
        let asked: [Int] = reads.indices.filter { reads[$0].answer != nil }
        let shown: [String] = asked.map { "\(observation.members[$0].name): \(reads[$0].answer ?? 0)" }
        return disagreement(
            .revisionOutOfBracket, pairs, repeated: seen.count > 1 ? pairs.intersection(seen[0]) : [], among: asked,
            ": linearizable reads return revisions that do not fit together (\(shown.joined(separator: "; ")))")
    }

    /// Members with the same applied raft index have equal revisions, unless one of them applied an entry differently.
    ///
    /// An index that moved between the two samples is ignored, because the fields of a Status are not read at one instant.
    private var ofSamples: [Disagreement] {
        var still: [UInt64: [Int: Int64]] = [:]
        for (index, member) in observation.members.enumerated() {
            let samples: [StatusSample] = member.samples.compactMap(\.answer)
            guard samples.count >= 2, let first = samples.first,
                samples.allSatisfy({
                    $0.raftAppliedIndex == first.raftAppliedIndex && $0.revision == first.revision
                        && $0.clusterID == first.clusterID
                })
            else { continue }
            still[first.raftAppliedIndex, default: [:]][index] = first.revision
        }
        let asked: [Int] = observation.members.indices.filter {
            !observation.members[$0].isLearner && observation.members[$0].samples.last?.answer != nil
        }
        return still.sorted { $0.key < $1.key }.compactMap { applied, revisions in
            let pairs: Set<Disagreement.Pair> = Disagreement.pairs(of: revisions)
            guard !pairs.isEmpty else { return nil }
            let shown: [String] = revisions.map { "\(observation.members[$0].name): \($1)" }.sorted()
            return disagreement(
                .revisionsDiffer, pairs, repeated: pairs, among: asked,
                ": the revisions differ at the same applied raft index \(applied) (\(shown.joined(separator: "; ")))")
        }
    }

    /// Confirms the pairs on which every voter that answers has taken a side.
    ///
    /// Writes can hide a small difference from one voter. The majority would then seem to be missing.
    private func disagreement(
        _ code: FindingCode, _ pairs: Set<Disagreement.Pair>, repeated: Set<Disagreement.Pair>, among voters: [Int],
        _ detail: String
    ) -> Disagreement {
        let confirmed: Set<Disagreement.Pair> = repeated.filter { pair in
            voters.allSatisfy { voter in pair.contains { repeated.contains([$0, voter]) } }
        }
        return Disagreement(
            code: code, pairs: confirmed.isEmpty ? pairs : confirmed, isConfirmed: !confirmed.isEmpty, detail: detail)
    }
}
