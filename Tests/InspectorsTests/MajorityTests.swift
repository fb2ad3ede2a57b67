import Model
import Testing

@testable import Inspectors

/// Runs whole comparisons against modelled members.
struct MajorityTests {
    enum Fault: CaseIterable { case ahead, behind, behindCompaction, changedValue, missedCompaction, lostLease }

    private struct Held: Hashable {
        var revision: Int64 = 100
        var compacted: Int64 = 50
        var value: UInt32 = 0
        var lease: Int64 = 0

        init(_ fault: Fault? = nil, by amount: Int64 = 1) {
            switch fault {
            case nil: break
            case .ahead: revision += amount
            case .behind: revision -= amount
            case .behindCompaction: (revision, compacted) = (40 - amount, 10)
            case .changedValue: value = UInt32(amount)
            case .missedCompaction: (value, compacted) = (UInt32(amount), 10)
            case .lostLease: lease = amount
            }
        }
    }

    private struct Cluster {
        /// nil for a member that is down.
        var held: [Held?]
        var leader = 0
        var size: Int64 = 1
        var sendsSnapshots = true
        var now = Timestamp(secondsSinceEpoch: 1_800_000_000)
        var budget = ComparisonBudget()
        var last: ConsistencyObservation?
        var valueRounds = 0

        private func ask<Answer>(_ answer: (Held) -> Answer) -> [Evidence<Answer>] {
            held.map { $0.map { .answered(answer($0)) } ?? .failed(EvidenceFailure(.unreachable, "refused")) }
        }

        private var members: [ConsistencyMember] {
            ask(\.revision).enumerated().map { index, revision in
                let id = MemberID(UInt64(index + 1))
                var member = ConsistencyMember(
                    name: "m\(index)", id: id, endpoint: "http://m\(index)", isLearner: false)
                member.peerURLs = ["http://p\(index)"]
                // The index moves, as it does while clients write.
                member.samples = [200, 201].map { applied in
                    revision.map {
                        StatusSample(
                            clusterID: 7, memberID: id, version: "3.5.30", leader: MemberID(UInt64(leader + 1)),
                            raftTerm: 2,
                            raftIndex: applied, raftAppliedIndex: applied, revision: $0, dbSize: size,
                            dbSizeInUse: size, isLearner: false)
                    }
                }
                return member
            }
        }

        private func round(at revision: Int64, _ source: ComparisonSource, _ seen: ConsistencyObservation)
            -> ComparisonRound
        {
            var round = seen.emptyRound(at: revision, source)
            for case (let index, let own?) in held.enumerated() where seen.failure(of: index) == nil {
                guard (own.compacted...own.revision).contains(revision), sendsSnapshots else {
                    round.hashes[index] = .failed(EvidenceFailure(sendsSnapshots ? .compacted : .other, "no answer"))
                    continue
                }
                round.keys[index] = .answered(10)
                guard source != .none else { continue }
                round.hashes[index] = .answered(
                    HashAnswer(
                        hash: UInt32(own.revision) * 10 + own.value,
                        compactRevision: source == .hashes ? own.compacted : revision))
            }
            return round
        }

        mutating func judge() -> Judgement {
            var order = ComparisonOrder(isRequested: false)
            order.earlier = last
            var run = ComparisonRun(
                ConsistencyObservation(takenAt: now, members: []), order, budget, holdLimit: HoldRule.standardLimit,
                lagLimit: 1000, hasLearners: false)
            let reads = ask(\.revision)
            while let action = run.next {
                if case .values = action { valueRounds += 1 }
                let answer: ComparisonRun.Answer =
                    switch action {
                    case .sample: .members(members)
                    case .bracket: .bracket(RevisionBracket(before: reads, members: reads, after: reads), slow: nil)
                    case .inventories:
                        .inventories(Array(repeating: InventoryRound(ask { [.lease($0.lease)] }), count: 8))
                    case .gauges: .gauges([])
                    case .keptHashes, .compareGauges: .nothing
                    case .revisions(let voters): .revisions(voters.compactMap { reads[$0].answer })
                    case .count(let revision): .round(round(at: revision, .none, run.observation))
                    case .values(let revision, let rounds):
                        .values(TimedRound(round(at: revision, rounds.source, run.observation)))
                    }
                run.take(answer, at: now)
            }
            (last, budget) = (run.observation, run.budget)
            return ConsistencyInspector(thresholds: InspectionThresholds()).inspect(run.observation)
        }
    }

    /// The members that a remedy takes out of the cluster first.
    private static func replaced(by judgement: Judgement) -> Set<String> {
        Set(
            judgement.findings.flatMap(\.remedySteps.commands).map(\.arguments).filter { $0.contains("add") }.map {
                $0[4]
            })
    }

    @Test(
        "Only a majority accuses, and never one of its own: each set of wrong members, each leader, each one down",
        arguments: 2...5, Fault.allCases)
    func exhaustive(count: Int, fault: Fault) {
        for wrong in 0..<(1 << count) {
            for areAlike in wrong.nonzeroBitCount > 1 ? [true, false] : [true] {
                for down in -1..<count {
                    let held: [Held?] = (0..<count).map {
                        $0 == down ? nil : wrong >> $0 & 1 == 0 ? Held() : Held(fault, by: areAlike ? 1 : Int64($0 + 1))
                    }
                    // A cluster in trouble is not asked for its values.
                    let isVisible = down < 0 || ![.changedValue, .missedCompaction].contains(fault)
                    for leader in 0..<count where leader != down {
                        check(Cluster(held: held, leader: leader), isVisible: isVisible)
                    }
                }
            }
        }
    }

    private func check(_ cluster: Cluster, isVisible: Bool) {
        var cluster = cluster
        let (judgement, held) = (cluster.judge(), cluster.held)
        let present = held.compactMap(\.self)
        let majority = present.first { one in present.count { $0 == one } * 2 > held.count }
        let outside = held.indices.filter { isVisible && majority != nil && ![nil, majority].contains(held[$0]) }.map {
            "m\($0)"
        }
        let isSplit = isVisible && majority == nil && Set(present).count > 1
        let verdict: Verdict = isSplit || !outside.isEmpty ? .diverged : held.contains(nil) ? .unknown : .consistent
        let named = judgement.evidence.filter { $0.verdict == .diverged && $0.group == nil }.map(\.member)
        let groups = Set(judgement.evidence.compactMap(\.group)).count
        let isRight =
            named == outside && judgement.verdict == verdict && groups == (isSplit ? Set(present).count : 0)
            && Self.replaced(by: judgement) == Set(held.contains(nil) ? [] : outside.prefix(1))
            && MemberVerdict(judgement.evidence).hasMajority == (majority != nil && !held.contains(nil))
        if !isRight { Issue.record("\(held), leader \(cluster.leader): \(judgement)") }
    }

    @Test("Members with equal revisions are no majority if their values differ")
    func twoFaults() {
        var cluster = Cluster(held: [Held(.behind), Held(.changedValue), Held()])
        let judgement = cluster.judge()
        #expect(judgement.evidence.map(\.group) == [3, 1, 2] && Self.replaced(by: judgement).isEmpty)
    }

    @Test("Before a member joins, another wrong one gives up the lead")
    func handOver() {
        var cluster = Cluster(held: [Held(.behind), Held(.changedValue), Held(), Held(), Held()], leader: 1)
        let steps = cluster.judge().findings.first?.remedySteps.commands.dropFirst().map {
            $0.arguments[2...3].joined(separator: " ")
        }
        #expect(steps == ["member remove", "move-leader 3", "member add"])
    }

    @Test("A member that falls behind costs the majority one comparison, and keeps its last agreement")
    func fallsBehind() {
        var cluster = Cluster(held: [Held(), Held(), Held()], size: 1 << 30)
        var judgement = cluster.judge()
        cluster.held[0] = Held(.behindCompaction)
        for _ in 0..<5 {
            cluster.now = cluster.now + .seconds(60)
            judgement = cluster.judge().keepingVerdict(of: judgement.evidence, judgement.findings)
            #expect(judgement.evidence.map(\.verdict) == [.diverged, .consistent, .consistent])
        }
        #expect(cluster.valueRounds == 2 && judgement.evidence[0].agreement?.revision == 100)
        cluster.held = [nil, nil, Held()]
        judgement = cluster.judge().keepingVerdict(of: judgement.evidence, judgement.findings)
        #expect(
            MemberVerdict(judgement.evidence).outvoted.map(\.member) == ["m0"] && Self.replaced(by: judgement).isEmpty)
    }

    @Test("A comparison without a result waits longer each time")
    func undecided() {
        var cluster = Cluster(held: [Held(), Held(), Held()], size: 1 << 30, sendsSnapshots: false)
        let minutes = (0..<100).filter { _ in
            let before = cluster.valueRounds
            _ = cluster.judge()
            cluster.now = cluster.now + .seconds(60)
            return cluster.valueRounds > before
        }
        #expect(minutes == [0, 1, 2, 4, 8, 16, 32, 62, 92])
    }

    @Test("The accusation of a majority that an earlier release has stored replaces no member")
    func storedAccusation() {
        var cluster = Cluster(held: [Held(), Held(), Held(.behind)])
        let found = cluster.judge()
        var stored = found.evidence
        (stored[0].verdict, stored[1].verdict, stored[2].verdict) = (.diverged, .diverged, .unknown)
        #expect(MemberVerdict(stored).outvoted.isEmpty && !MemberVerdict(stored).hasMajority)
        #expect(MemberVerdict(found.keepingVerdict(of: stored, []).evidence).outvoted.map(\.member) == ["m2"])
    }
}
