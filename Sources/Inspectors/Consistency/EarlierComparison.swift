import Model

/// Decides what an earlier comparison still shows about the members.
enum EarlierComparison {
    /// Reuses the comparisons of an earlier observation, as far as the members are still the same.
    ///
    /// A hash is not reused if another process now runs under the member's name, or if the member does not answer.
    static func carry(
        _ earlier: ConsistencyObservation, into observation: inout ConsistencyObservation, started: Set<String> = []
    ) {
        guard earlier.members.map(\.name) == observation.members.map(\.name),
            zip(earlier.members, observation.members).allSatisfy({ old, new in
                guard let old = identity(of: old), let new = identity(of: new) else { return true }
                return old == new
            })
        else { return }
        (observation.rounds, observation.comparedAt) = (earlier.rounds, earlier.comparedAt)
        observation.isCarried = true
        observation.renewedFrom = earlier.renewedFrom
        (observation.counts, observation.countedAt) = (earlier.counts, earlier.countedAt)
        (observation.hint, observation.didCountsDiffer) = (earlier.hint, earlier.didCountsDiffer)
        for name in started {
            for round in observation.rounds.indices { observation.rounds[round].learnerKeys[name] = nil }
            for round in observation.counts.indices { observation.counts[round].learnerKeys[name] = nil }
        }
        for (index, member) in observation.members.enumerated() {
            let hasStarted: Bool = started.contains(member.name) || hasStarted(member, since: earlier, at: index)
            guard
                let reason = observation.failure(of: index)?.message
                    ?? (hasStarted ? "it has started since the last comparison" : nil)
            else { continue }
            for round in observation.rounds.indices { observation.rounds[round].exclude(index, reason) }
            for round in observation.counts.indices { observation.counts[round].exclude(index, reason) }
        }
    }

    /// The comparison that an inspection has recorded, for the members that agreed in it; nil if there is none.
    static func recorded(_ evidence: [MemberEvidence], of present: ConsistencyObservation) -> ConsistencyObservation? {
        let agreeing: [MemberEvidence] = evidence.filter { $0.verdict == .consistent }
        guard let figures = agreeing.first?.figures, let time = figures["comparedAt"].flatMap({ Timestamp($0) }),
            let revision = figures["comparedRevision"].flatMap({ Int64($0) })
        else { return nil }
        // Releases that only hashed did not name their evidence.
        let source: ComparisonSource = figures[ComparisonSource.figure].flatMap { .init(rawValue: $0) } ?? .hashes
        var round: ComparisonRound = ComparisonRound(revision: revision, members: present.members.count, source: source)
        var members: [ConsistencyMember] = present.members
        for (index, member) in present.members.enumerated() {
            members[index].gauges = nil
            guard source != .none, let own = agreeing.first(where: { $0.id == member.id?.text })?.figures,
                present.status(of: index)?.revision ?? .max >= revision
            else {
                round.exclude(index, "it was not part of the last comparison")
                continue
            }
            round.keys[index] = own["keys"].flatMap { Int64($0) }.map { .answered($0) } ?? .notAsked
            if let hash = own["hash"].flatMap({ UInt32($0) }),
                let compact = own["compactRevision"].flatMap({ Int64($0) })
            {
                round.hashes[index] = .answered(HashAnswer(hash: hash, compactRevision: compact))
            } else if source == .backups {
                round.hashes[index] = .answered(.agreed)
            }
        }
        return ConsistencyObservation(takenAt: time, members: members, rounds: [round], comparedAt: time)
    }

    /// Takes a difference between backups as a hint, and renews an agreement if every member has sent a newer backup.
    static func note(_ backups: BackupEvidence, in observation: inout ConsistencyObservation) {
        if let difference = backups.difference { observation.suspect(difference) }
        let readings: [BackupEvidence.Reading] = observation.members.compactMap {
            $0.id.flatMap { backups.agreeing[$0] }
        }
        guard readings.count == observation.members.count, let oldest = readings.min(by: { $0.time < $1.time }),
            observation.rounds.last?.hashes.allSatisfy({ $0.answer != nil }) ?? false
        else { return }
        var round: ComparisonRound = ComparisonRound(
            revision: oldest.revision, members: readings.count, source: .backups)
        round.hashes = readings.map { _ in .answered(.agreed) }
        observation.renew(by: round, of: oldest.time)
    }

    /// Whether the metrics of a member show another process than at the earlier observation.
    private static func hasStarted(
        _ member: ConsistencyMember, since earlier: ConsistencyObservation, at index: Int
    ) -> Bool {
        guard let start = member.gauges?.start else { return false }
        if let former = earlier.members[index].gauges?.start { return former != start }
        // The metric counts from the boot time in whole seconds, so it is up to a second early.
        return earlier.comparedAt.map { start + .seconds(1) > $0 } ?? false
    }

    private static func identity(of member: ConsistencyMember) -> [String]? {
        member.samples.compactMap(\.answer).last.map { [$0.clusterID.text, $0.memberID.text] }
    }
}

extension ConsistencyObservation {
    /// Notes a sign of a difference, unless a difference is confirmed already.
    mutating func suspect(_ sign: String) {
        if !isDifferenceConfirmed { hint = hint ?? sign }
    }

    /// Replaces an agreement by newer evidence that cost the members nothing.
    ///
    /// Such evidence lacks the newest writes, so it refutes no difference and clears no member that was not compared.
    mutating func renew(by round: ComparisonRound, of time: Timestamp) {
        guard hint == nil, voters.count == members.count else { return }
        var round: ComparisonRound = round
        if let last = rounds.last {
            guard !last.differs, round.revision >= last.revision, comparedAt.map({ time > $0 }) ?? true else { return }
            for index in members.indices where last.hashes[index].answer == nil {
                (round.keys[index], round.hashes[index]) = (last.keys[index], last.hashes[index])
            }
        } else if voters.allSatisfy({ failure(of: $0) == nil }) {
            return
        }
        renewedFrom = contentComparedAt
        isCarried = true
        (rounds, comparedAt) = ([round], time)
    }
}
