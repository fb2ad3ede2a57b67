import Inspectors
import Model
import Observers
import Plans
import Testing

@testable import Controller

struct ObservationBoardTests {
    private let board = ObservationBoard()

    private func seen(_ revision: Int64 = 0) -> HealthObservation {
        HealthObservation(takenAt: .now, members: [], quota: ByteCount(revision))
    }

    private var fresh: HealthObservation? { board.health(of: "a", notOlderThan: .seconds(60)) }

    @Test("An observation that started before a change is stale, whenever it ends")
    func changeDuringObservation() {
        board.put(seen(), from: board.begin("a"), at: "a")
        #expect(fresh != nil && !board.isStale("a"))
        let late = board.begin("a")
        board.invalidate("a")
        #expect(fresh == nil && board.isStale("a"))
        board.put(seen(), from: late, at: "a")
        #expect(fresh == nil && board.isStale("a"))
        board.put(seen(), from: board.begin("a"), at: "a")
        #expect(fresh != nil && !board.isStale("a"))
    }

    @Test("A change during the first observation makes it stale")
    func changeDuringFirstObservation() {
        let first = board.begin("a")
        board.invalidate("a")
        board.put(seen(), from: first, at: "a")
        #expect(fresh == nil && board.isStale("a"))
    }

    @Test("An earlier observation that ends later does not replace a newer one")
    func overtaken() {
        let earlier = board.begin("a")
        let later = board.begin("a")
        board.put(seen(2), from: later, at: "a")
        board.put(seen(1), from: earlier, at: "a")
        #expect(fresh?.quota == ByteCount(2))
    }

    @Test("An observation of a deleted cluster is discarded, also if a new cluster has the same name")
    func gone() {
        let start = board.begin("a")
        board.forget("a")
        board.put(seen(), from: start, at: "a")
        #expect(fresh == nil)
        _ = board.begin("a")
        board.put(seen(), from: start, at: "a")
        #expect(fresh == nil)
    }

    @Test("Every reader receives an observation once")
    func readers() {
        board.put(seen(1), from: board.begin("a"), at: "a")
        for reader in ["x", "y"] {
            #expect(board.newHealth(of: "a", by: reader)?.observation.quota == ByteCount(1))
            #expect(board.newHealth(of: "a", by: reader) == nil)
        }
        board.put(seen(2), from: board.begin("a"), at: "a")
        #expect(board.newHealth(of: "a", by: "x")?.observation.quota == ByteCount(2))
    }

    @Test("The time at which a member began to serve is kept until another one does")
    func returns() {
        func seen(_ serving: [String], at second: Int64) -> HealthObservation {
            let members = ["m0", "m1"].map { name in
                var member = MemberHealth(name: name, id: 1, endpoint: "", isLearner: false)
                if serving.contains(name) { member.linearizableRead = .answered(.zero) }
                return member
            }
            return HealthObservation(takenAt: Timestamp(secondsSinceEpoch: second), members: members)
        }
        var times: [Int64?] = []
        for (second, serving) in [[], ["m0"], ["m0"], ["m0", "m1"], [], ["m1"]].enumerated() {
            board.put(seen(serving, at: Int64(second)), from: board.begin("a"), at: "a")
            times.append(board.news(of: "a").lastReturn?.secondsSinceEpoch)
        }
        #expect(times == [nil, 1, 1, 3, 3, 5])
    }

    @Test("A new version of a member is reported once; the first one and a restart are no change")
    func versions() {
        var changes: [Bool] = []
        for (restarts, version) in [nil, "3.4.23", nil, "3.4.23", nil, "3.5.16", "3.5.16"].enumerated() {
            var member = MemberHealth(name: "m0", id: 1, endpoint: "", isLearner: false)
            member.lostConnections = restarts
            if let version {
                let sample = StatusSample(
                    clusterID: 1, memberID: 1, version: version, leader: 1, raftTerm: 1, raftIndex: 1,
                    raftAppliedIndex: 1, revision: 1, dbSize: 1, dbSizeInUse: 1, isLearner: false)
                member.status = .answered(Timed(sample, .zero))
            }
            let health = HealthObservation(takenAt: .now, members: [member])
            changes.append(board.put(health, from: board.begin("a"), at: "a"))
        }
        #expect(changes == [false, false, false, false, false, true, false])
    }

    @Test("A doubt lasts until a comparison that began after it has new hashes")
    func doubts() {
        func observe(lostConnections: Int) {
            var member = MemberHealth(name: "m0", id: 1, endpoint: "", isLearner: false)
            member.lostConnections = lostConnections
            board.put(HealthObservation(takenAt: .now, members: [member]), from: board.begin("a"), at: "a")
        }
        func compare(from start: ObservationBoard.Start, age: Duration = .zero) {
            let seen = ConsistencyObservation(takenAt: .now, members: [], comparedAt: .now - age)
            board.put(seen, budget: ComparisonBudget(), from: start, at: "a")
        }
        #expect(board.news(of: "a").doubt != nil)
        observe(lostConnections: 3)
        #expect(board.news(of: "a").doubt != nil, "a new controller has compared nothing")
        compare(from: board.begin("a"))
        observe(lostConnections: 3)
        #expect(board.news(of: "a").doubt == nil)
        let early = board.begin("a")
        observe(lostConnections: 4)
        observe(lostConnections: 4)
        compare(from: early)
        #expect(board.news(of: "a").doubt != nil)
        compare(from: board.begin("a"), age: .seconds(100))
        #expect(board.news(of: "a").doubt != nil)
        compare(from: board.begin("a"))
        #expect(board.news(of: "a").doubt == nil)
    }

    @Test("A member that started is remembered until a comparison that began later")
    func startedMembers() {
        func started() -> Set<String> {
            var order = ComparisonOrder.now
            _ = board.prepare(&order, for: "a")
            return order.started
        }
        func compare(_ start: ObservationBoard.Start, isComplete: Bool = true) {
            let seen = ConsistencyObservation(takenAt: .now, members: [], comparedAt: isComplete ? .now : nil)
            board.put(seen, budget: ComparisonBudget(), from: start, at: "a")
        }
        let early = board.begin("a")
        board.noteStart(of: "m1", in: "a")
        compare(early)
        #expect(started() == ["m1"])
        compare(board.begin("a"), isComplete: false)
        #expect(started() == ["m1"])
        compare(board.begin("a"))
        #expect(started().isEmpty)
    }

    @Test("A changed spec makes earlier observations stale; the first known spec does not")
    func generations() {
        board.put(seen(), from: board.begin("a"), at: "a")
        board.expect(1, of: "a")
        board.expect(1, of: "a")
        #expect(fresh != nil)
        board.expect(2, of: "a")
        #expect(fresh == nil)
    }
}
