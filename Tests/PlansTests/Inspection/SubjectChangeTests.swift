import Model
import Testing

@testable import Plans

/// A subject is written as its cluster, its members, and those that serve: `7 abc ab`.
struct SubjectChangeTests {
    private static let start = Timestamp(secondsSinceEpoch: 1_800_000_000)

    private static func subject(_ text: String) -> InspectionSubject {
        let parts = text.split(separator: " ", omittingEmptySubsequences: false)
        var subject = InspectionSubject()
        (subject.clusterID, subject.members) = (String(parts[0]), parts[1].map { String($0) })
        subject.serving = parts[2].map { String($0) }
        return subject
    }

    private static func inspection(_ type: InspectionType, _ verdict: Verdict, of judged: String) -> EtcdInspection {
        var inspection = EtcdInspection()
        (inspection.spec.type, inspection.spec.interval) = (type, .seconds(600))
        (inspection.status.verdict, inspection.status.subject) = (verdict, subject(judged))
        (inspection.status.lastRunTime, inspection.status.nextRunTime) = (start, start + .seconds(600))
        inspection.status.findings = [Finding(.notCompared, .warning, members: ["c"], "", remedy: "Remove it.")]
        return inspection
    }

    private static func wait(_ inspection: EtcdInspection, seeing present: String, after seconds: Int = 5)
        -> InspectionStep.Change
    {
        var news = MemberNews(doubt: start + .seconds(1))
        news.subject = subject(present)
        return InspectionStep.wait(inspection, [], news, now: start + .seconds(seconds))
    }

    @Test(
        "A comparison counts only for its members, and is repeated at once unless the cluster has only lost some",
        arguments: [
            ("7 abc abc", "7 abc abc", true, false), ("7 abc abc", "7 abd abd", false, true),
            ("7 abc abc", "8 d d", false, true), ("7 abc abc", "8 abc abc", false, true),
            ("7 abc ab", "7 abc abc", false, true), ("7 a a", "7 ab ab", false, true),
            ("7 abc abc", "7 abc ab", false, false), ("7 abc abc", "7 abc ", false, false),
            ("7 a a", "7 ab a", false, false), ("7 abcde abc", "7 abcde abcd", false, true),
        ])
    func comparison(judged: String, present: String, counts: Bool, isDue: Bool) {
        let step = Self.wait(Self.inspection(.consistency, .consistent, of: judged), seeing: present)
        #expect(step.record.status.verdict == (counts ? .consistent : .unknown))
        #expect(step.record.status.findings.isEmpty == !counts)
        #expect((step.next == nil) == isDue)
    }

    @Test("An accusation stays until the comparison that is due at once")
    func accusation() {
        let step = Self.wait(Self.inspection(.consistency, .diverged, of: "7 abc abc"), seeing: "7 abd abd")
        #expect(step.record.status.verdict == .diverged && !step.record.status.findings.isEmpty && step.next == nil)
    }

    @Test("A run that has seen the change before the probe counts")
    func seenByRun() {
        var inspection = Self.inspection(.consistency, .consistent, of: "7 ab a")
        inspection.status.evidence = [0xa, 0xb].map {
            MemberEvidence(member: "", id: $0, endpoint: "", verdict: .consistent, figures: [:], message: "")
        }
        let step = Self.wait(inspection, seeing: "7 ab ab")
        #expect(step.record.status.verdict == .consistent)
        #expect(Self.wait(step.record, seeing: "7 ab a").record.status.verdict == .unknown)
    }

    @Test("A checkup outlasts a restart, and loses only the findings about former members")
    func checkup() {
        var inspection = Self.inspection(.checkup, .degraded, of: "7 abc abc")
        inspection.status.findings.append(Finding(.quotaNearlyUsed, .warning, members: ["a"], "", remedy: "Compact."))
        inspection.status.evidence = [0xa, 0xb, 0xc].map { (id: MemberID) in
            MemberEvidence(member: id.text, id: id, endpoint: "", verdict: .healthy, figures: [:], message: "")
        }
        #expect(Self.wait(inspection, seeing: "7 abc ab").record.status.verdict == .degraded)
        let status = Self.wait(inspection, seeing: "7 abd abd").record.status
        #expect(status.verdict == .unknown && status.findings.map(\.code) == [.quotaNearlyUsed])
    }

    @Test("A member that flaps every two seconds causes five more runs than one a minute")
    func flapping() {
        var inspection = Self.inspection(.consistency, .consistent, of: "7 abc abc")
        var runs = 0
        for second in 1...600 {
            let (present, now) = (second / 2 % 2 == 0 ? "7 abc abc" : "7 abc ab", Self.start + .seconds(second))
            var news = MemberNews(doubt: now, lastReturn: now)
            news.subject = Self.subject(present)
            let step = InspectionStep.wait(inspection, [], news, now: now)
            inspection = step.record
            guard step.next == nil else { continue }
            runs += 1
            inspection.status.subject = SubjectChange.subject(seen: news.subject, after: inspection)
            (inspection.status.verdict, inspection.status.lastRunTime) = (.consistent, now)
            inspection.status.nextRunTime = now + .seconds(60)
        }
        #expect((10...17).contains(runs))
    }
}
