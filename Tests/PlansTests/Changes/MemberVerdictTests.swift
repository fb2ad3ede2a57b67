import Model
import Testing

@testable import Plans

struct MemberVerdictTests {
    private static func inspection(
        _ verdict: Verdict, _ evidence: [String: Verdict], at seconds: Int64 = 100, suspended: Bool = false
    ) -> EtcdInspection {
        var inspection = EtcdInspection()
        inspection.spec.type = .consistency
        inspection.spec.suspend = suspended
        inspection.status.verdict = verdict
        inspection.status.message = "they differ"
        inspection.status.lastRunTime = Timestamp(secondsSinceEpoch: seconds)
        inspection.status.evidence = evidence.sorted { $0.key < $1.key }.map {
            MemberEvidence(member: $0.key, endpoint: "http://\($0.key)", verdict: $0.value, figures: [:], message: "")
        }
        return inspection
    }

    private static func member(_ name: String) -> MemberHealth {
        MemberHealth(name: name, id: nil, endpoint: "http://\(name)", isLearner: false)
    }

    @Test("One inspection with a majority is enough to outvote a member, suspended or not")
    func outvoted() {
        for isSuspended in [true, false] {
            let verdict = MemberVerdict(of: [
                Self.inspection(.unknown, ["a": .unknown, "b": .unknown, "c": .unknown], at: 200),
                Self.inspection(
                    .diverged, ["a": .consistent, "b": .consistent, "c": .diverged], suspended: isSuspended),
            ])
            #expect(["a", "b", "c"].map { verdict.differing.includes(Self.member($0)) } == [false, false, true])
            #expect(verdict.dispute == nil)
        }
    }

    @Test("Without a majority all members are disputed")
    func undecided() {
        let verdict = MemberVerdict(of: [Self.inspection(.diverged, ["a": .diverged, "b": .diverged])])
        #expect(verdict.differing.includes(Self.member("a")) && verdict.differing.includes(Self.member("b")))
        #expect(verdict.dispute == "they differ")
    }

    @Test("A later comparison in which all members agree clears them, an earlier one does not", arguments: [50, 150])
    func refuted(at seconds: Int64) {
        let verdict = MemberVerdict(of: [
            Self.inspection(.diverged, ["a": .diverged, "b": .diverged], suspended: true),
            Self.inspection(.consistent, ["a": .consistent, "b": .consistent], at: seconds),
        ])
        #expect(verdict.differing.includes(Self.member("a")) == (seconds < 100))
        #expect((verdict.dispute == nil) == (seconds > 100))
    }

    @Test("A member that was replaced is outvoted, its successor is not")
    func successor() {
        var inspection = Self.inspection(.diverged, ["a": .consistent, "b": .consistent, "c": .diverged])
        inspection.status.evidence[2].id = "ff"
        var member = Self.member("c")
        for (id, isOutvoted) in [(nil, true), (0xff, true), (0xfe, false)] as [(MemberID?, Bool)] {
            member.id = id
            #expect(MemberVerdict(of: [inspection]).differing.includes(member) == isOutvoted)
        }
    }

    @Test("A member that was known only by its URL is recognised")
    func address() {
        let verdict = MemberVerdict(of: [Self.inspection(.diverged, ["h1": .diverged, "h2": .consistent])])
        var member = Self.member("orders-0")
        member.endpoint = "http://h1"
        #expect(verdict.differing.includes(member))
    }
}
