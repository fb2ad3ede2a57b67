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
        return observation.takenAt - comparedAt > observation.lifetime
    }

    var revision: Int64? { lastRound?.revision }

    /// The hash, if all compared members have the same.
    var hash: UInt32? {
        guard lastRound?.source != .backups else { return nil }
        let hashes = Set(comparableHashes(in: lastRound).map(\.hash))
        return hashes.count == 1 ? hashes.first : nil
    }

    /// The number of keys, if all counted members have the same.
    var keys: Int64? {
        let counts = Set(lastRound?.keys.compactMap(\.answer) ?? [])
        return counts.count == 1 ? counts.first : nil
    }

    /// The number of members whose hash was compared, or 1 for a voter without peers.
    var compared: Int { isSingle ? 1 : comparableHashes(in: lastRound).count }

    /// The kind of the evidence and its age; nil if no values were compared.
    var evidence: String? {
        guard let source = lastRound?.source, let time = observation.comparedAt else { return nil }
        let age: String = (observation.takenAt - time).ageText
        return switch source {
        case .hashes: "hashes, \(age) old"
        case .keptHashes: "hashes of a compaction, \(age) old"
        case .snapshots: "snapshots, \(age) old"
        case .backups: "backups of all members, \(age) old"
        case .none: nil
        }
    }

    private var isSingle: Bool { lastRound?.source == ComparisonSource.none }

    /// The members that hold the same data as all others, or as the majority.
    var agreeing: Set<String> {
        guard let round = lastRound else { return [] }
        if isSingle { return Set(observation.members.filter { !$0.isLearner }.map(\.name)) }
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

    var findings: [Finding] {
        let rounds: [ComparisonRound] = isTooOld ? [] : observation.rounds
        let counted: [Finding] = differences(in: observation.counts, keyGroups, .keyCountsDiffer, "number of keys")
        return differences(in: rounds, hashGroups, .hashesDiffer, "hash")
            + (counted.isEmpty ? differences(in: rounds, keyGroups, .keyCountsDiffer, "number of keys") : counted)
    }

    /// The finding for a sign of a difference that no comparison of the values has judged yet.
    var hint: Finding? {
        observation.hint.map { sign in
            Finding(
                .hashesDiffer, .warning, members: observation.members.filter { !$0.isLearner }.map(\.name),
                "\(Majority.headline(nil, isConfirmed: false)): \(sign); not confirmed yet"
                    + (waiting.map { ", and \($0)" } ?? ""),
                remedy: "Wait for the next inspection. It compares all values as soon as every member serves.")
        }
    }

    /// Why a comparison of the values that is due is not made.
    var waiting: String? { observation.deferral.map { "a comparison of the values waits because \($0)" } }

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

    /// The members by their hash; a member with a damaged database has a negative number of its own.
    private func hashGroups(in round: ComparisonRound) -> [Int64: [String]] {
        let hashes: [(name: String, hash: UInt32)] = comparableHashes(in: round)
        var groups: [Int64: [String]] = Dictionary(grouping: hashes) { Int64($0.hash) }.mapValues { $0.map(\.name) }
        // If most snapshots cannot be read, the reader may be at fault.
        let damaged: [Int] = round.hashes.indices.filter { round.isDamage(round.hashes[$0]) }
        guard damaged.count < hashes.count else { return groups }
        for index in damaged { groups[Int64(-1 - index)] = [observation.members[index].name] }
        return groups
    }

    private func keyGroups(in round: ComparisonRound) -> [Int64: [String]] {
        let counted = zip(observation.members, round.keys).compactMap { member, evidence in
            evidence.answer.map { (name: member.name, count: $0) }
        }
        return Dictionary(grouping: counted, by: \.count).mapValues { $0.map(\.name) }
    }

    /// The finding for a difference in the last round; it is critical if the same members differed in the round before.
    private func differences(
        in all: [ComparisonRound], _ groups: (ComparisonRound) -> [Int64: [String]], _ code: FindingCode,
        _ figure: String
    ) -> [Finding] {
        let rounds = all.suffix(2).map(groups)
        guard let last = rounds.last, last.count > 1, let round = all.last else { return [] }
        let majority = Majority(of: last)
        let minority = majority.minority
        let shown = last.sorted { $0.key < $1.key }.map { value, names in
            "\(names.listed): \(value < 0 ? "damaged database" : String(value))"
        }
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
