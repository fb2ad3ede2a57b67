package import Model

/// One round of hashes or snapshots, with what it has cost.
package struct TimedRound: Sendable {
    package var round: ComparisonRound
    /// Whether a member has answered with the hash that it kept of a compaction.
    package var hasKeptHash: Bool = false
    fileprivate var longest: Duration = .zero
    /// The time of the fastest member that answered; nil if none did.
    fileprivate var fastest: Duration?

    package init(_ round: ComparisonRound) { self.round = round }

    package mutating func note(_ index: Int, took duration: Duration) {
        longest = max(longest, duration)
        if round.hashes[index].answer != nil { fastest = min(fastest ?? duration, duration) }
    }
}

/// Decides the rounds in which all values are compared: one, a second one if the members differ, and further attempts if
/// a compaction comes between their answers.
package struct ValueRounds: Sendable {
    package private(set) var source: ComparisonSource
    /// Whether the snapshots may be read slowly.
    package private(set) var isRoutine: Bool
    /// Whether the members must hash their newest revision, which avoids a kept hash.
    package private(set) var isNewest: Bool = false
    /// Whether all snapshots begin at once, because a compaction has come between the answers of a round.
    package private(set) var isSimultaneous: Bool = false
    private var attempts: Int
    private var rounds: [ComparisonRound] = []
    private var began: Timestamp?
    private var cost: Duration = .zero
    private var fastest: Duration?

    init(by source: ComparisonSource, isRoutine: Bool) {
        (self.source, self.isRoutine, attempts) = (source, isRoutine, source == .hashes ? 4 : 3)
    }

    /// Takes a round that began at a time; returns whether another one follows.
    mutating func take(_ result: TimedRound, since start: Timestamp) -> Bool {
        // The pauses of a paced snapshot must not delay an urgent comparison.
        (cost, attempts, isRoutine) = (
            isRoutine && source == .snapshots ? cost : cost + result.longest, attempts - 1, false
        )
        fastest = [fastest, result.fastest].compactMap(\.self).min()
        if result.round.wasOvertaken {
            (isNewest, isSimultaneous) = (result.hasKeptHash, true)
            // A member that has missed a compaction never gives a comparable hash, but its snapshot does.
            if attempts == 0, source == .hashes { (source, attempts) = (.snapshots, 2) }
            if attempts > 0 { return true }
        }
        rounds.append(result.round)
        began = start
        return attempts > 0 && rounds.count < 2 && result.round.differs
    }

    /// Enters the result; the former rounds stay if none could be made.
    func finish(_ observation: inout ConsistencyObservation, _ budget: inout ComparisonBudget, at now: Timestamp) {
        budget.spend(cost, fastest: fastest, endingAt: now)
        guard !rounds.isEmpty else { return }
        (observation.rounds, observation.comparedAt) = (rounds, began)
        observation.isCarried = false
        if observation.isConclusive { (observation.hint, budget.undecided) = (nil, 0) } else { budget.undecided += 1 }
        // A snapshot does not show the index in memory, from which a member counts.
        if source == .hashes || !observation.counts.contains(where: \.differs) { observation.counts = [] }
    }
}
