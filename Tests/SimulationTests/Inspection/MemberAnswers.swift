import Inspectors
import Model

// What the members that a health probe has just found answer to the further requests of inspections.

extension ConsistencyObservation {
    /// Follows a `ComparisonRun`, like `ConsistencyObserver` without an earlier comparison.
    ///
    /// A member with other data has lost a write if its ID is even, and otherwise holds a changed value.
    init(after health: HealthObservation, in world: World) {
        let data = health.members.map { $0.status.answer == nil ? nil : world.listener(at: $0.endpoint)?.data }
        let members = zip(health.members, data).map { member, data in
            var asked = ConsistencyMember(
                name: member.name, id: member.id, endpoint: member.endpoint, isLearner: member.isLearner)
            asked.samples = Array(repeating: member.status.map(\.answer), count: 2)
            if let data, !member.isLearner { asked.memberIDs = .answered(data.state.members.map(\.id)) }
            return asked
        }
        let revisions = zip(health.members, data).map { member, data -> Evidence<Int64> in
            if let failure = member.status.failure ?? member.linearizableRead.failure { return .failed(failure) }
            guard let data, !member.isLearner else { return .notAsked }
            return .answered(data.state.keys.revision - (data.hasDiverged && data.id.rawValue % 2 == 0 ? 1 : 0))
        }
        var run = ComparisonRun(
            ConsistencyObservation(
                takenAt: health.takenAt, members: members, membershipProblem: health.membershipProblem),
            ComparisonOrder(isRequested: false), ComparisonBudget(), holdLimit: HoldRule.standardLimit,
            lagLimit: health.lagLimit, hasLearners: false)
        func round(at revision: Int64, _ source: ComparisonSource) -> ComparisonRound {
            var round = run.observation.emptyRound(at: revision, source)
            for case (let index, let data?) in data.enumerated() where run.observation.failure(of: index) == nil {
                let keys = data.state.keys
                round.keys[index] = .answered(Int64(keys.writes.count))
                guard source != .none, !members[index].isLearner else { continue }
                let hash = data.hasDiverged ? ~UInt32(truncatingIfNeeded: data.id.rawValue) : UInt32(keys.writes.count)
                round.hashes[index] = .answered(HashAnswer(hash: hash, compactRevision: keys.compactRevision))
            }
            return round
        }
        while let action = run.next {
            let answer: ComparisonRun.Answer =
                switch action {
                case .sample: .members(members)
                case .bracket:
                    .bracket(RevisionBracket(before: revisions, members: revisions, after: revisions), slow: nil)
                case .inventories: .inventories([])
                case .gauges: .gauges([])
                case .keptHashes, .compareGauges: .nothing
                case .revisions(let voters): .revisions(voters.compactMap { revisions[$0].answer })
                case .count(let revision): .round(round(at: revision, .none))
                case .values(let revision, let rounds): .values(TimedRound(round(at: revision, rounds.source)))
                }
            run.take(answer, at: health.takenAt)
        }
        self = run.observation
    }
}

extension CheckupObservation {
    init(after health: HealthObservation) {
        let members = health.members.map { member in
            var asked = CheckupMember(
                name: member.name, id: member.id, endpoint: member.endpoint, isLearner: member.isLearner)
            asked.status = member.status.map(\.answer)
            asked.metrics = .failed(member.status.failure ?? EvidenceFailure(.other, "the member has no metrics"))
            return asked
        }
        self.init(takenAt: health.takenAt, members: members, membershipProblem: health.membershipProblem)
    }
}
