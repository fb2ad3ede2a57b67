import Model
import Testing

@testable import Inspectors

@Suite struct LaterSampleTests {
    @Test(
        "A comparison waits for the second Status only if the first one shows lag, no leader or another revision",
        arguments: [
            (5000, 70, 1, false), (4000, 60, 1, false), (3999, 60, 1, true), (5000, 69, 1, true), (5000, 70, 0, true),
        ] as [(UInt64, Int64, UInt64, Bool)])
    func waits(applied: UInt64, revision: Int64, leader: UInt64, expected: Bool) {
        func member(_ id: UInt64, applied: UInt64 = 5000, revision: Int64 = 70, leader: UInt64 = 1) -> ConsistencyMember
        {
            var member = ConsistencyMember(name: "m\(id)", endpoint: "", isLearner: false)
            let status = StatusSample(
                clusterID: 7, memberID: MemberID(id), version: "3.5.30", leader: MemberID(leader), raftTerm: 2,
                raftIndex: applied, raftAppliedIndex: applied, revision: revision, dbSize: 1, dbSizeInUse: 1,
                isLearner: false)
            member.samples = [.answered(status)]
            return member
        }
        let members = [member(1), member(2), member(3, applied: applied, revision: revision, leader: leader)]
        #expect(ConsistencyObservation(takenAt: .now, members: members).needsLaterSample(lagLimit: 1000) == expected)
    }
}
