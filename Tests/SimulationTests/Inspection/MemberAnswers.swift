import Model

// What the members that a health probe has just found answer to the further requests of inspections.

extension ConsistencyObservation {
    /// Like `ConsistencyObserver` with its full effort; a member that does not serve is not compared.
    init(after health: HealthObservation, in world: World) {
        let data = health.members.map { $0.status.answer == nil ? nil : world.listener(at: $0.endpoint)?.data }
        func ask<Answer>(_ answer: (Home.Data) -> Answer) -> [Evidence<Answer>] {
            zip(health.members, data).map { member, data in
                if let failure = member.status.failure ?? member.linearizableRead.failure { return .failed(failure) }
                return data.map { .answered(answer($0)) } ?? .notAsked
            }
        }
        let members = zip(health.members, data).map { member, data in
            var asked = ConsistencyMember(
                name: member.name, id: member.id, endpoint: member.endpoint, isLearner: member.isLearner)
            asked.samples = Array(repeating: member.status.map(\.answer), count: 2)
            if let data, !member.isLearner { asked.memberIDs = .answered(data.state.members.map(\.id)) }
            return asked
        }
        self.init(takenAt: health.takenAt, members: members, membershipProblem: health.membershipProblem)
        let revisions = ask(\.state.keys.revision)
        let anchor = zip(health.members, revisions).first { !$0.isLearner && $1.answer != nil }?.1 ?? revisions.first
        let reads = zip(health.members, revisions).map { $0.isLearner ? .notAsked : $1 }
        brackets = [RevisionBracket(before: reads, members: reads, after: reads)]
        guard let revision = anchor?.answer else { return }
        let hashes = ask { data in
            HashAnswer(
                hash: data.hasDiverged
                    ? UInt32(truncatingIfNeeded: data.id.rawValue) : UInt32(data.state.keys.writes.count),
                compactRevision: data.state.keys.compactRevision)
        }
        // The second round confirms a difference.
        let round = ComparisonRound(revision: revision, keys: ask { Int64($0.state.keys.writes.count) }, hashes: hashes)
        (rounds, comparedAt) = ([round, round], health.takenAt)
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
