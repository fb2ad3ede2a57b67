package import Model

/// What an observation says about its members so far.
extension ConsistencyObservation {
    /// The indices of the voting members.
    package var voters: [Int] { members.indices.filter { !members[$0].isLearner } }

    /// The indices of the members that answered the last Status.
    package var answering: Set<Int> { Set(members.indices.filter { status(of: $0) != nil }) }

    /// The size of the largest database in use.
    var bytesInUse: Int64 {
        voters.compactMap(status(of:)).map { $0.dbSizeInUse > 0 ? $0.dbSizeInUse : $0.dbSize }.max() ?? 0
    }

    /// The count of all keys of the largest member.
    package var keyCount: CostlyCall {
        let bound: Int64 = CostlyCall.mostKeys(inBytes: bytesInUse)
        return .range(keys: min(bound, voters.compactMap { members[$0].gauges?.keys }.max() ?? bound))
    }

    /// Whether an alarm CORRUPT that is no freeze has stopped the cluster.
    var isHalted: Bool {
        voters.compactMap(status(of:)).contains { $0.alarms.contains { $0.kind == .corrupt && !$0.isFreeze } }
    }

    /// Whether a member that answers was not compared because it did not answer then, or has started since.
    var lacksComparison: Bool {
        guard let round = rounds.last else { return true }
        return members.indices.contains {
            failure(of: $0) == nil && round.keys[$0].failure?.failureClass == .unreachable
        }
    }

    /// Whether the last round has comparable hashes of all voters that answer, and a difference in it is confirmed.
    var isConclusive: Bool {
        guard let round = rounds.last else { return false }
        let hashes: [Evidence<HashAnswer>] = voters.filter { failure(of: $0) == nil }.map { round.hashes[$0] }
        return hashes.allSatisfy { $0.answer != nil || round.isDamage($0) } && !round.wasOvertaken
            && !Comparison(of: self).disagreements.contains { $0.code == .hashesDiffer && !$0.isConfirmed }
            && (!round.differs || rounds.count > 1)
    }

    /// When all values were last read; kept hashes and backups lack the newest writes.
    var contentComparedAt: Timestamp? {
        [.keptHashes, .backups].contains(rounds.last?.source) ? renewedFrom : comparedAt
    }

    /// Whether two rounds have shown that the members differ.
    var isDifferenceConfirmed: Bool { rounds.count > 1 && rounds.allSatisfy(\.differs) }

    /// The indices of the members with the leader last, because stopping its writes stops those of the whole cluster.
    package var leaderLast: [Int] {
        let leader: MemberID? = members.indices.lazy.compactMap { status(of: $0)?.leader }.first { $0 != .noMember }
        let leading: [Int] = members.indices.filter { leader != nil && status(of: $0)?.memberID == leader }
        return members.indices.filter { !leading.contains($0) } + leading
    }

    package func status(of index: Int) -> StatusSample? { members[index].samples.last?.answer }

    /// Why a member cannot be compared; nil if it serves, or if only the alarm CORRUPT stops it.
    package func failure(of index: Int) -> EvidenceFailure? {
        if let failure = members[index].samples.last?.failure { return failure }
        if offTrack.contains(index) { return EvidenceFailure(.other, "its revision differs from that of the majority") }
        guard let bracket = brackets.last, index < bracket.members.count, let failure = bracket.members[index].failure
        else { return nil }
        return failure.failureClass == .corrupt && isHalted ? nil : failure
    }

    /// Whether the first Status answers show something that must last to count, so that the second ones wait for it.
    ///
    /// Lag and different revisions at one applied index count only if both answers show them.
    package func needsLaterSample(lagLimit: Int64) -> Bool {
        let first: [StatusSample] = members.compactMap { $0.samples.first?.answer }
        let newest: Int64 = Int64(clamping: first.map(\.raftIndex).max() ?? 0)
        return first.contains { own in
            own.leader == .noMember || newest - Int64(clamping: own.raftAppliedIndex) > lagLimit
                || first.contains { $0.raftAppliedIndex == own.raftAppliedIndex && $0.revision != own.revision }
        }
    }

    /// Why the voters must be spared, as far as their Status answers and revisions show it.
    func trouble(lagLimit: Int64) -> (member: String, state: String)? {
        // Without their leader, the others fail a read too, so a member that is down comes first.
        for index in voters.filter({ status(of: $0) == nil }) + voters {
            if let failure = failure(of: index) { return (members[index].name, "does not serve (\(failure.message))") }
        }
        let lagging: Int? = voters.first { index in
            members[index].samples.enumerated().allSatisfy { place, sample in
                let newest: UInt64? = members.compactMap { $0.samples.dropFirst(place).first?.answer?.raftIndex }.max()
                return Int64(clamping: newest ?? 0) - Int64(clamping: sample.answer?.raftAppliedIndex ?? .max)
                    > lagLimit
            }
        }
        return lagging.map { (members[$0].name, "lags") }
    }
}

extension ComparisonRound {
    /// Creates a round in which no member was asked yet.
    init(revision: Int64, members count: Int, source: ComparisonSource) {
        self.init(
            revision: revision, keys: Array(repeating: .notAsked, count: count),
            hashes: Array(repeating: .notAsked, count: count))
        self.source = source
    }

    var differs: Bool {
        Set(hashes.compactMap { $0.answer?.hash }).count > 1 || Set(keys.compactMap(\.answer)).count > 1
            || hashes.contains(where: isDamage)
    }

    /// Whether a compaction between the members' answers makes them incomparable.
    var wasOvertaken: Bool {
        Set(hashes.compactMap { $0.answer?.compactRevision }).count > 1
            || hashes.contains { $0.failure?.failureClass == .compacted }
            || keys.contains { $0.failure?.failureClass == .compacted }
    }

    /// Removes the answers of a member that does not answer, or that has started since.
    ///
    /// It is compared again soon after it answers.
    package mutating func exclude(_ index: Int, _ reason: String) {
        keys[index] = .failed(EvidenceFailure(.unreachable, reason))
        hashes[index] = .failed(EvidenceFailure(.unreachable, reason))
    }
}

extension ConsistencyObservation {
    /// A round with the reasons of the members that do not serve.
    package func emptyRound(at revision: Int64, _ source: ComparisonSource) -> ComparisonRound {
        var round: ComparisonRound = ComparisonRound(revision: revision, members: members.count, source: source)
        for index in members.indices {
            if let failure = failure(of: index) { round.exclude(index, failure.message) }
        }
        return round
    }
}
