import Inspectors
import Model
import Testing

struct DoubtTests {
    enum Event: CaseIterable {
        case nothing, writes, restart, stop, replacement, growth, lag, otherRevision
    }

    private static func observation(_ event: Event) -> HealthObservation {
        var members = (1...(event == .growth ? 4 : 3)).map { HealthInspectorTests.member($0, .serving) }
        func set(_ index: Int, revision: Int64, applied: UInt64) {
            members[index].status = ConsistencyInspectorTests.sample(
                revision: revision, applied: applied, committed: applied
            ).map { Timed($0, .zero) }
        }
        for index in members.indices { set(index, revision: 50, applied: 5000) }
        switch event {
        case .nothing, .growth: break
        case .writes: set(1, revision: 1050, applied: 6000)
        case .restart: members[1].lostConnections = 1
        case .stop: members[1] = HealthInspectorTests.member(2, .silent)
        case .replacement: members[1].id = 99
        case .lag: set(1, revision: 20, applied: 3999)
        case .otherRevision: set(1, revision: 49, applied: 5000)
        }
        return HealthObservation(takenAt: Timestamp(secondsSinceEpoch: 0), members: members)
    }

    @Test(
        "A change of the members is a doubt once; lag and another revision are one if they are seen twice",
        arguments: [
            (.nothing, false, false), (.writes, false, false), (.restart, true, false), (.stop, true, false),
            (.replacement, true, false), (.growth, true, false), (.lag, false, true), (.otherRevision, false, true),
        ] as [(Event, Bool, Bool)])
    func doubts(event: Event, atFirst: Bool, whileItLasts: Bool) {
        let (before, after) = (Self.observation(.nothing), Self.observation(event))
        #expect(after.castsDoubt(after: before) == atFirst)
        #expect(before.castsDoubt(after: after) == atFirst)
        #expect(after.castsDoubt(after: after) == whileItLasts)
    }

    @Test("Lag is judged by the limit of the cluster")
    func limit() {
        var (small, large) = (Self.observation(.writes), Self.observation(.lag))
        (small.lagLimit, large.lagLimit) = (100, 100_000)
        #expect(small.castsDoubt(after: small) && !large.castsDoubt(after: large))
    }
}
