import Model

/// Judges the rounds in which key counts and hashes of the members were compared.
struct Comparison {
    private let observation: ConsistencyObservation

    init(of observation: ConsistencyObservation) { self.observation = observation }

    /// The last comparison; nil if there is none, or if it is too old.
    private var lastRound: ComparisonRound? { isTooOld ? nil : observation.rounds.last }

    private var isTooOld: Bool {
        guard let comparedAt = observation.comparedAt else { return false }
        return observation.takenAt - comparedAt > observation.lifetime
    }

    var revision: Int64? { lastRound?.revision }

    /// The number of members whose hash was compared, or 1 for a voter without peers.
    var compared: Int { isSingle ? 1 : comparableHashes(in: lastRound).count }

    /// When the values were compared, if an earlier run has done that.
    var earlierTime: Timestamp? { observation.isCarried && !isSingle ? observation.comparedAt?.wholeSeconds : nil }

    /// The kind of the evidence; nil if no values were compared.
    var evidence: String? { lastRound?.source.words }

    private var isSingle: Bool { lastRound?.source == ComparisonSource.none }

    /// The groups of voters whose values were found equal.
    var equalVoters: [Set<Int>] {
        guard let round = lastRound else { return [] }
        let voters: [Int] = observation.members.indices.filter { !observation.members[$0].isLearner }
        if isSingle { return [Set(voters)] }
        let hashes: [Int: Int64] = hashes(in: round)
        return Dictionary(grouping: voters.filter { hashes[$0] != nil }) { hashes[$0] }.values.map(Set.init)
    }

    /// The members that were not compared, with the reason; learners answer no HashKV and are judged by their key
    /// count.
    var uncompared: [(name: String, reason: String)] {
        guard let round = lastRound else {
            let old: String? = observation.comparedAt.map { "the last comparison, at \($0.wholeSeconds), is too old" }
            let reason: String =
                bracketFailure.flatMap { isTooOld || waiting != nil ? nil : $0 }
                ?? [isTooOld ? old : nil, waiting].compactMap(\.self).joined(separator: ", and ")
            return observation.members.map {
                ($0.name, reason.isEmpty ? "no revision was found that all members hold" : reason)
            }
        }
        let compact = comparableCompactRevision(in: round)
        return observation.members.indices.compactMap { index in
            let member = observation.members[index]
            if member.isLearner {
                let count: Int64? = round.keys[index].answer ?? observation.counts.last?.keys[index].answer
                return count == nil ? (member.name, reason(round.keys[index])) : nil
            }
            if isSingle, round.keys[index].failure == nil || round.keys[index].failure?.failureClass == .compacted {
                return nil
            }
            guard let answer = round.hashes[index].answer else {
                let isServing: Bool = member.samples.last?.answer != nil
                let own: String = isSingle ? reason(round.keys[index]) : reason(round.hashes[index])
                return (member.name, own + (isServing ? waiting.map { "; \($0)" } ?? "" : ""))
            }
            if answer.compactRevision != compact {
                return (
                    member.name,
                    "it is compacted to revision \(answer.compactRevision), the other members to \(compact ?? -1)"
                )
            }
            return nil
        }
    }

    var disagreements: [Disagreement] {
        let rounds: [ComparisonRound] = isTooOld ? [] : observation.rounds
        return [
            disagreement(in: rounds, hashes, .hashesDiffer, "hash"),
            disagreement(in: observation.counts, keyCounts, .keyCountsDiffer, "number of keys")
                ?? disagreement(in: rounds, keyCounts, .keyCountsDiffer, "number of keys"),
        ].compactMap(\.self)
    }

    /// The finding for a sign of a difference that no comparison of the values has judged yet.
    var hint: Finding? {
        observation.hint.map { sign in
            Finding(
                .hashesDiffer, .warning, members: observation.members.filter { !$0.isLearner }.map(\.name),
                "the members may hold different data: \(sign); not confirmed yet"
                    + (waiting.map { ", and \($0)" } ?? ""),
                remedy: "Wait for the next inspection. It compares all values as soon as every member serves.")
        }
    }

    /// Why a comparison of the values that is due is not made.
    var waiting: String? { observation.deferral.map { "a comparison of the values waits because \($0)" } }

    private var bracketFailure: String? {
        observation.brackets.last?.members.compactMap(\.failure).first?.message
            ?? observation.membershipProblem?.message
    }

    private func reason<Answer>(_ evidence: Evidence<Answer>) -> String {
        switch evidence {
        case .failed(let failure): failure.message
        case .notAsked: "no request was sent to it"
        case .answered: "it was compared"
        }
    }

    /// The compact revision that most members answered with; only hashes above the same one are comparable.
    private func comparableCompactRevision(in round: ComparisonRound?) -> Int64? {
        let counts = Dictionary(grouping: round?.hashes.compactMap { $0.answer?.compactRevision } ?? []) { $0 }
        return counts.max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.key
    }

    private func comparableHashes(in round: ComparisonRound?) -> [(index: Int, hash: UInt32)] {
        guard let round, let compact = comparableCompactRevision(in: round) else { return [] }
        return round.hashes.enumerated().compactMap { index, evidence in
            guard let answer = evidence.answer, answer.compactRevision == compact else { return nil }
            return (index, answer.hash)
        }
    }

    /// The hashes by member; a member with a damaged database has a negative number of its own.
    private func hashes(in round: ComparisonRound) -> [Int: Int64] {
        var hashes: [Int: Int64] = Dictionary(uniqueKeysWithValues: comparableHashes(in: round).map { ($0, Int64($1)) })
        // If most snapshots cannot be read, the reader may be at fault.
        let damaged: [Int] = round.hashes.indices.filter { round.isDamage(round.hashes[$0]) }
        guard damaged.count < hashes.count else { return hashes }
        for index in damaged { hashes[index] = Int64(-1 - index) }
        return hashes
    }

    private func keyCounts(in round: ComparisonRound) -> [Int: Int64] {
        Dictionary(uniqueKeysWithValues: zip(round.keys.indices, round.keys)).compactMapValues(\.answer)
    }

    /// The difference in the last round; it is confirmed if the same members differed in the round before.
    private func disagreement(
        in all: [ComparisonRound], _ values: (ComparisonRound) -> [Int: Int64], _ code: FindingCode, _ figure: String
    ) -> Disagreement? {
        let seen: [Set<Disagreement.Pair>] = all.suffix(2).map { Disagreement.pairs(of: values($0)) }
        guard let pairs = seen.last, !pairs.isEmpty, let round = all.last else { return nil }
        let shown: [String] = Dictionary(grouping: values(round), by: \.value).sorted { $0.key < $1.key }.map {
            "\(observation.names(of: $1.map(\.key)).listed): \($0 < 0 ? "damaged database" : String($0))"
        }
        let isConfirmed: Bool = seen.count == 2 && pairs == seen[0]
        return Disagreement(
            code: code, pairs: pairs, isConfirmed: isConfirmed,
            detail: ": the \(figure) differs at revision \(round.revision) (\(shown.joined(separator: "; "))), "
                + (isConfirmed ? "seen twice" : "seen once"))
    }
}

extension Comparison {
    /// The findings on members of `spec.learners` that have another number of keys than all voting members.
    ///
    /// etcd answers no HashKV at a learner.
    func findings(onLearnersIn round: ComparisonRound?, of cluster: EtcdCluster?) -> [Finding] {
        let counts: Set<Int64> = Set(round?.keys.compactMap(\.answer) ?? [])
        guard let round, counts.count == 1, let keys = counts.first, let metadata = cluster?.metadata else { return [] }
        return round.learnerKeys.filter { $0.value != keys }.sorted { $0.key < $1.key }.map { name, own in
            Finding(
                .learnerDiffers, .warning, members: [name],
                "\(name) holds different data: it has \(own.counted("key")) at revision \(round.revision), but the voting members have \(keys)",
                remedy: "The controller replaces its data, unless spec.repair is Manual. To do so now, run "
                    + "\(metadata.command("remove-member \(metadata.name) \(name)")).")
        }
    }
}
