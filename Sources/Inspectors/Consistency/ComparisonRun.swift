package import Model

/// Decides whether and how members are compared: a state machine that the observer follows, and the simulation with models.
///
/// It reads each member's Status, then linearizable revisions, users, leases and metrics. Kept hashes, backups and key
/// counts follow, whose differences are only hints. Last, it compares all values if its `ComparisonPlan` finds that due.
/// Every difference is read a second time.
///
/// Large members send their snapshots one after the other, and twice if they differ. If a compaction comes between
/// these snapshots, all members send new ones at the same time.
package struct ComparisonRun: Sendable {
    package enum Action: Sendable {
        /// Reads the Status of each member twice, and its member list (`members`).
        case sample
        /// Reads a `RevisionBracket` of these voters (`bracket`).
        case bracket([Int])
        /// Reads users and leases, again while they differ (`inventories`).
        case inventories(HoldRule)
        /// Reads the metrics of the members that answer (`gauges`).
        case gauges
        /// Reads the hashes of a compaction (`round`, or `nothing` if a member lacks its own).
        case keptHashes(KeptHashChoice)
        /// Finds out whether the numbers of keys in the metrics of these voters stay different (`differ`).
        case compareGauges([Int])
        /// Reads the linearizable revision of these voters (`revisions` of those that answer).
        case revisions([Int])
        /// Counts the keys at a revision (`round`).
        case count(Int64)
        /// Hashes all values at a revision (`values`, or no `revisions` if no time is left).
        case values(Int64, ValueRounds)
    }

    package enum Answer: Sendable {
        case nothing
        case members([ConsistencyMember])
        /// With a voter whose reads were all slow.
        case bracket(RevisionBracket, slow: Int?)
        case inventories([InventoryRound])
        case gauges([MemberGauges?])
        case differ(Bool)
        case revisions([Int64])
        case round(ComparisonRound)
        case values(TimedRound)
    }

    /// What the next common revision is for.
    private enum Work {
        /// A voter without peers only shows its revision, and its keys if it may count them.
        case description(mayCount: Bool)
        case counts
        case values(ValueRounds)
    }

    /// The next action; nil at the end.
    package private(set) var next: Action? = .sample
    @Box package private(set) var observation: ConsistencyObservation
    package private(set) var budget: ComparisonBudget
    @Box private var order: ComparisonOrder
    private let holdLimit: Duration
    private let lagLimit: Int64
    private let hasLearners: Bool
    private var work: Work = .counts
    private var counts: [ComparisonRound] = []
    private var now: Timestamp
    /// When the present round began.
    private var began: Timestamp

    /// Begins with the listed members; `hasLearners` is about those of `spec.learners`.
    package init(
        _ listed: ConsistencyObservation, _ order: ComparisonOrder, _ budget: ComparisonBudget, holdLimit: Duration,
        lagLimit: Int64, hasLearners: Bool
    ) {
        (self.budget, now, began) = (budget, listed.takenAt, listed.takenAt)
        (self.holdLimit, self.lagLimit, self.hasLearners) = (holdLimit, lagLimit, hasLearners)
        observation = listed
        self.order = order
    }

    private var rule: HoldRule { HoldRule(limit: holdLimit, trouble: observation.trouble) }
    private var plan: ComparisonPlan { ComparisonPlan(observation, order, limit: holdLimit, budget) }
    private var compared: [Int] { observation.voters.filter { observation.failure(of: $0) == nil } }

    /// Takes the answer to the next action.
    package mutating func take(_ answer: Answer, at time: Timestamp) {
        (now, observation.takenAt) = (time, time)
        next = action(after: answer)
    }

    private mutating func action(after answer: Answer) -> Action? {
        switch (next, answer) {
        case (_, .members(let members)):
            observation.members = members
            // If no member answers, further requests would only take time.
            return observation.answering.isEmpty ? nil : .bracket(compared)
        case (_, .bracket(let bracket, let slow)):
            observation.brackets.append(bracket)
            if observation.brackets.count == 1, !bracket.violations.isEmpty { return next }
            let trouble: (member: String, state: String)? =
                observation.trouble(lagLimit: lagLimit) ?? slow.map { (observation.members[$0].name, "is slow") }
            observation.troubledMember = trouble?.member
            observation.trouble = trouble.map { "\($0.member) \($0.state)" }
            return .inventories(rule)
        case (_, .inventories(let rounds)):
            observation.inventories = rounds
            return .gauges
        case (_, .gauges(let gauges)):
            for (index, own) in gauges.enumerated() { observation.members[index].gauges = own }
            return beginWithData()
        case (.keptHashes(let choice), .round(let round)):
            take(kept: round, choice)
            return countIfDue()
        case (_, .nothing): return countIfDue()
        case (_, .differ(let differ)): return endCounts(differ: differ)
        case (_, .revisions(let reached)): return beginRound(at: reached.count == compared.count ? reached.min() : nil)
        case (_, .round(let round)): return take(count: round)
        case (_, .values(let result)):
            guard case .values(var rounds) = work else { return nil }
            return rounds.take(result, since: began) ? begin(.values(rounds)) : finish(rounds)
        }
    }

    private mutating func beginWithData() -> Action? {
        let hasOthers: Bool = observation.members.count > 1 || hasLearners
        let mayCount: Bool = (hasOthers ? rule : rule.withoutCostlyCalls).allows(observation.keyCount)
        // Learners need the snapshot of a voter that may not count.
        if observation.voters.count == 1, mayCount || !hasOthers { return begin(.description(mayCount: mayCount)) }
        let byRevision: MemberGroups = MemberGroups(
            of: observation, by: RevisionComparison(of: observation).disagreements.filter(\.isConfirmed))
        observation.offTrack = byRevision.outvoted
        if let earlier = order.earlier ?? EarlierComparison.recorded(order.recorded, of: observation) {
            EarlierComparison.carry(earlier, into: &observation, started: order.started)
        }
        // Values can only split the groups further.
        guard byRevision.undecided.isEmpty else { return nil }
        // No member is replaced on the word of a majority whose agreement is older than the difference.
        if !observation.offTrack.isSubset(of: order.earlier?.offTrack ?? []) {
            observation.suspect("their revisions differ")
        }
        EarlierComparison.note(order.backups, in: &observation)
        let mayHash: Bool = rule.allows(.hash(bytesInUse: observation.bytesInUse))
        guard let choice = KeptHashChoice(observation, earlier: order.earlier, isHashAllowed: mayHash) else {
            return countIfDue()
        }
        return .keptHashes(choice)
    }

    private mutating func take(kept round: ComparisonRound, _ choice: KeptHashChoice) {
        guard !round.wasOvertaken else { return }
        guard round.differs else { return observation.renew(by: round, of: choice.time) }
        let shown: [String] = choice.members.sorted().map {
            "\(observation.members[$0].name): \(round.hashes[$0].answer?.hash ?? 0)"
        }
        observation.suspect(
            "the hashes of their compaction at revision \(choice.revision) differ (\(shown.joined(separator: "; ")))")
    }

    // MARK: Rounds at the newest revision that all compared voters have reached

    private mutating func begin(_ work: Work) -> Action? {
        (self.work, began) = (work, now)
        // Members with the alarm CORRUPT answer no read.
        guard observation.isHalted else { return .revisions(compared) }
        return beginRound(at: compared.compactMap { observation.status(of: $0)?.revision }.min())
    }

    private mutating func beginRound(at revision: Int64?) -> Action? {
        switch (work, revision) {
        case (.description, nil): nil
        case (.description(mayCount: false), let revision?): take(count: observation.emptyRound(at: revision, .none))
        case (.description, let revision?), (.counts, let revision?): .count(revision)
        case (.counts, nil): compareIfDue()
        case (.values(let rounds), let revision?): .values(revision, rounds)
        case (.values(let rounds), nil): finish(rounds)
        }
    }

    // MARK: Numbers of keys

    private mutating func countIfDue() -> Action? {
        let step: ComparisonPlan.Step = plan.step
        let shown: [Int] = compared.filter { observation.members[$0].gauges?.keys != nil }
        let differ: Bool = Set(shown.map { observation.members[$0].gauges?.keys }).count > 1
        let isDue: Bool =
            order.isRequested || observation.didCountsDiffer || order.isDoubted && differ
            || observation.countedAt.map { now - $0 >= order.interval - order.lead } ?? true
        // Members that hash also count.
        guard isDue, step != .compare(.hashes), !observation.isHalted else { return compareIfDue() }
        let isWaiting: Bool = !order.isRequested && order.turn.map { now < $0 } ?? false
        // Snapshots give the counts too, but only another count refutes a difference between counts.
        let isSpare: Bool = step == .compare(.snapshots) && !observation.didCountsDiffer
        if (isWaiting || isSpare ? rule.withoutCostlyCalls : rule).allows(observation.keyCount) {
            return begin(.counts)
        }
        observation.counts.removeAll { !$0.differs }
        return differ ? .compareGauges(shown) : endCounts(differ: false)
    }

    private mutating func take(count round: ComparisonRound) -> Action? {
        counts.append(round)
        if counts.count == 1, round.differs { return begin(work) }
        if case .description = work {
            (observation.rounds, observation.comparedAt, observation.isSettled) = (counts, began, true)
            observation.isCarried = false
            return nil
        }
        observation.counts = counts
        return endCounts(differ: round.differs)
    }

    private mutating func endCounts(differ: Bool) -> Action? {
        if differ, !observation.didCountsDiffer { observation.suspect("their numbers of keys differ") }
        (observation.didCountsDiffer, observation.countedAt) = (differ, now)
        return compareIfDue()
    }

    // MARK: All values

    private mutating func compareIfDue() -> Action? {
        let plan: ComparisonPlan = plan
        (observation.lifetime, observation.resumeAt) = (plan.lifetime, plan.resumeAt)
        observation.isSettled = plan.isSettled
        switch plan.step {
        case .keep: break
        case .wait(let reason): observation.deferral = reason
        case .compare(let source): return begin(.values(ValueRounds(by: source, isRoutine: plan.isRoutine)))
        }
        return nil
    }

    private mutating func finish(_ rounds: ValueRounds) -> Action? {
        var (seen, spent): (ConsistencyObservation, ComparisonBudget) = (observation, budget)
        rounds.finish(&seen, &spent, at: now)
        (observation, budget) = (seen, spent)
        return nil
    }
}
