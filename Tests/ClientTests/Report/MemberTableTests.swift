import Model
import Report
import Testing

@testable import Client

struct MemberTableTests {
    private typealias F = ReportFixtures

    /// The table of a cluster whose values were compared five minutes before the last run of the inspection.
    private func table(_ counts: [KeyCount], findings: [Finding] = [], compared: [String: String] = [:]) -> String {
        let cluster = F.cluster { cluster in
            for index in counts.indices { cluster.status.members[index].keyCount = counts[index] }
        }
        let inspection = F.inspection(.consistency) {
            let figures = ["evidence": "hashes", "comparedRevision": "1", "comparedAt": F.ago(300).description]
                .merging(compared) { $1 }
            $0.status.findings = findings
            $0.status.evidence = cluster.status.members.map {
                MemberEvidence(member: $0.name, endpoint: "", verdict: .consistent, figures: figures, message: "")
            }
        }
        return ClusterText(paint: Paint(isEnabled: false), now: F.now)
            .members(F.report([cluster], [inspection]).clusters[0]).joined(separator: "\n")
    }

    @Test("Differences are marked, beside the true age of the last comparison")
    func differences() {
        let finding = Finding(.revisionsDiffer, .critical, members: ["orders-1"], "", remedy: "")
        #expect(
            table([777, 777, 776].map { KeyCount($0, at: 10234, time: F.ago(12)) }, findings: [finding]) == """
                MEMBER     ROLE       PHASE     REVISION    KEYS   LAG   DB SIZE    IN USE
                orders-0   Leader     Running      10234     777     0    20 MiB   8.6 MiB
                orders-1   Follower   Running    ! 10234     777     1    20 MiB   8.6 MiB
                orders-2   Follower   Running      10234   ! 776     2    20 MiB   8.6 MiB
                ! The revision differs at orders-1.
                ! At revision 10234, the key count differs at orders-2.
                Keys counted 12s ago at revision 10234.
                Values compared 5m ago at revision 1, by hashes.
                """)
    }

    @Test("A comparison that is newer than the count of the probes gives the number of keys", arguments: [2, 40])
    func newerComparison(age: Int64) {
        let counts = Array(repeating: KeyCount(0, at: 1, time: F.ago(10)), count: 3)
        let figures = ["keys": "777", "comparedRevision": "80", "comparedAt": F.ago(age).description]
        let text = table(counts, compared: figures)
        #expect(text.contains("777") == (age == 2), "\(text)")
        #expect(text.contains(age == 2 ? "counted 2s ago at revision 80" : "counted 10s ago at revision 1"), "\(text)")
    }

    @Test("A later comparison also replaces a number that was read during writes")
    func inexactCount() {
        let counts = Array(repeating: KeyCount(400, at: nil, time: F.ago(10)), count: 3)
        let text = table(
            counts, compared: ["keys": "777", "comparedRevision": "80", "comparedAt": F.ago(2).description])
        #expect(text.contains("777") && text.contains("counted 2s ago at revision 80: equal on 3 members"), "\(text)")
    }

    @Test("Counts at different revisions are no difference, and an old count is shown as old")
    func noDifference() {
        let text = table([
            KeyCount(777, at: 10234, time: F.ago(2)), KeyCount(776, at: 10233, time: F.ago(2)),
            KeyCount(5, at: 10234, time: F.ago(90)),
        ])
        #expect(!text.contains("!") && text.contains("not at one revision"), "\(text)")
        #expect(text.contains("? 5") && text.contains("The keys of orders-2 were counted 1m30s ago"), "\(text)")
    }
}
