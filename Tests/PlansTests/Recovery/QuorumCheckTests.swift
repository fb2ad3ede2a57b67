import Model
import Testing

@testable import Plans

/// The only member of a cluster has ended, and its supervisor starts it again while its data is examined.
struct QuorumCheckTests {
    private static func seen(isRunning: Bool) -> QuorumCheck.Observation {
        var seen = QuorumCheck.Observation(HealthObservation(takenAt: .now, members: []))
        seen.remains = [MemberRemains(name: "m-0", isInPlace: true)]
        seen.remains[0].isRunning = isRunning
        return seen
    }

    @Test("An examination that a start of the member interrupts is repeated, and its result decides")
    func interrupted() throws {
        var check = QuorumCheck(of: EtcdCluster())
        let down = Self.seen(isRunning: false)
        #expect(try check.judge(down, after: .zero) == .open(examining: down.remains))
        check.noteFailure("it is in use", of: "m-0")
        #expect(try check.judge(Self.seen(isRunning: true), after: .zero) == .open(examining: []))
        #expect(try check.judge(down, after: QuorumCheck.patience) != .open(examining: []))

        var data = SurvivingData(term: 0, index: 0, revision: 51, keys: 50, hashKV: 7)
        data.isLogDamaged = true
        check.note(.data(data, of: down.remains[0]), of: "m-0")
        let damaged = MemberRemains(name: "m-0", isInPlace: true, trouble: .dataDamaged)
        #expect(try check.judge(down, after: .zero) == .lost([damaged]))
    }

    @Test("Data that can never be examined is not lost, and the refusal names the cause")
    func neverExamined() throws {
        var check = QuorumCheck(of: EtcdCluster())
        for _ in 0..<QuorumCheck.attempts {
            #expect(try check.judge(Self.seen(isRunning: false), after: .zero) != .open(examining: []))
            check.noteFailure("the disk is full", of: "m-0")
        }
        let refusal = #expect(throws: ChangeRefusal.self) { try check.judge(Self.seen(isRunning: false), after: .zero) }
        #expect(refusal?.reason == "QuorumCanReturn")
        #expect(refusal?.description.hasSuffix("m-0: its data could not be examined: the disk is full.") ?? false)
    }
}
