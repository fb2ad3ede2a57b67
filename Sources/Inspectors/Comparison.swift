import Model

/// Judges the rounds in which key counts and hashes of the members were compared.
struct Comparison {
    private let observation: ConsistencyObservation
    private let remedies: Remedies

    init(of observation: ConsistencyObservation, _ remedies: Remedies) {
        self.observation = observation
        self.remedies = remedies
    }

    /// The last comparison; nil if there is none, or if it is too old.
    private var lastRound: ComparisonRound? { isTooOld ? nil : observation.rounds.last }

    private var isTooOld: Bool {
        guard let comparedAt = observation.comparedAt else { return false }
        return observation.takenAt - comparedAt > ConsistencyObservation.comparisonLifetime
    }

    var revision: Int64? { lastRound?.revision }

    /// The hash, if all compared members have the same.
    var hash: UInt32? {
        let hashes = Set(comparableHashes(in: lastRound).map(\.hash))
        return hashes.count == 1 ? hashes.first : nil
    }

    /// The number of keys, if all counted members have the same.
    var keys: Int64? {
        let counts = Set(lastRound?.keys.compactMap(\.answer) ?? [])
        return counts.count == 1 ? counts.first : nil
    }

    /// The number of members whose hash was compared.
    var compared: Int { comparableHashes(in: lastRound).count }

    /// The members that hold the same data as all others, or as the majority.
    var agreeing: Set<String> {
        guard let round = lastRound else { return [] }
        let voters = observation.members.count { !$0.isLearner }
        // A member that was compared with no other member does not count as agreeing.
        guard compared > 1 || voters == 1 else { return [] }
        let groups = hashGroups(in: round)
        let all = Set(groups.values.joined())
        if groups.count == 1 { return all }
        return Majority(of: groups).minority.map { all.subtracting($0) } ?? []
    }

    /// The members that were not compared, with the reason; learners answer no HashKV and are judged by their key
    /// count.
    var uncompared: [(name: String, reason: String)] {
        guard let round = lastRound else {
            let reason =
                isTooOld
                ? "the last comparison, at \(observation.comparedAt?.description ?? "?"), is too old"
                : bracketFailure ?? "no revision was found that all members hold"
            return observation.members.map { ($0.name, reason) }
        }
        let compact = comparableCompactRevision(in: round)
        return observation.members.indices.compactMap { index in
            let member = observation.members[index]
            if member.isLearner {
                return round.keys[index].answer == nil ? (member.name, reason(round.keys[index])) : nil
            }
            guard let answer = round.hashes[index].answer else { return (member.name, reason(round.hashes[index])) }
            if answer.compactRevision != compact {
                return (
                    member.name,
                    "it is compacted to revision \(answer.compactRevision), the other members to \(compact ?? -1)"
                )
            }
            return nil
        }
    }

    var findings: [Finding] {
        differences(hashGroups, .hashesDiffer, "hash") + differences(keyGroups, .keyCountsDiffer, "number of keys")
    }

    private var bracketFailure: String? {
        observation.brackets.last?.before.failure?.message ?? observation.membershipProblem?.message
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

    private func comparableHashes(in round: ComparisonRound?) -> [(name: String, hash: UInt32)] {
        guard let round, let compact = comparableCompactRevision(in: round) else { return [] }
        return zip(observation.members, round.hashes).compactMap { member, evidence in
            guard let answer = evidence.answer, answer.compactRevision == compact else { return nil }
            return (member.name, answer.hash)
        }
    }

    private func hashGroups(in round: ComparisonRound) -> [Int64: [String]] {
        Dictionary(grouping: comparableHashes(in: round)) { Int64($0.hash) }.mapValues { $0.map(\.name) }
    }

    private func keyGroups(in round: ComparisonRound) -> [Int64: [String]] {
        let counted = zip(observation.members, round.keys).compactMap { member, evidence in
            evidence.answer.map { (name: member.name, count: $0) }
        }
        return Dictionary(grouping: counted, by: \.count).mapValues { $0.map(\.name) }
    }

    /// The finding for a difference in the last round; it is critical if the same members differed in the round before.
    private func differences(
        _ groups: (ComparisonRound) -> [Int64: [String]], _ code: FindingCode, _ figure: String
    ) -> [Finding] {
        let rounds = observation.rounds.suffix(2).map(groups)
        guard let last = rounds.last, last.count > 1, let round = lastRound else { return [] }
        let majority = Majority(of: last)
        let minority = majority.minority
        let shown = last.sorted { $0.key < $1.key }.map { value, names in "\(names.listed): \(value)" }
            .joined(separator: "; ")
        let everyone = last.values.flatMap { $0 }.sorted()
        let difference = "the \(figure) differs at revision \(round.revision) (\(shown))"
        let isConfirmed =
            rounds.count == 2 && rounds[0].count > 1 && Majority(of: rounds[0]).minority == minority
        guard isConfirmed else {
            return [
                Finding(
                    code, .warning, members: minority ?? everyone,
                    "\(Majority.headline(minority, isConfirmed: false)): \(difference); seen once, not confirmed yet",
                    remedy: "Wait for the next inspection, which compares again at another revision.")
            ]
        }
        let doubt = minority == nil ? "; no majority shows which is right" : ""
        return [
            Finding(
                code, .critical, members: minority ?? everyone,
                "\(Majority.headline(minority)): \(difference), seen twice\(doubt)",
                remedy: majority.remedy(remedies))
        ]
    }
}
