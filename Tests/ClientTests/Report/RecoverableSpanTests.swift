import Model
import Report
import Testing

@testable import Client

/// What the report promises about restores with a change log.
struct RecoverableSpanTests {
    private typealias F = ReportFixtures

    private static func report(from: Int64, to: Int64, observed: Int64) -> ClusterReport {
        let cluster = F.cluster {
            var log = ChangeLogStatus()
            (log.revision, log.time, log.sinceTime) = (7, F.ago(to), F.ago(from))
            $0.spec.backup?.log = ChangeLogPolicy()
            $0.status.backup?.log = log
            $0.status.backup?.recoverableFrom = F.ago(from)
            $0.status.backup?.recoverableTo = F.ago(to)
            $0.status.observedTime = F.ago(observed)
            $0.status.conditions.set(
                Condition(.logged, .true, reason: "Recording", message: ""), at: F.now, generation: 1)
        }
        return F.report([cluster]).clusters[0]
    }

    @Test("No span ends before it begins while the log has not passed the first backup")
    func firstBackup() {
        func text(_ report: ClusterReport) -> String {
            ClusterText(paint: Paint(isEnabled: false), now: F.now).facts(report).joined(separator: "\n")
        }
        let early = Self.report(from: 3, to: 4, observed: 1)
        #expect(early.backup.recoverableFrom == early.backup.recoverableTo)
        #expect(text(early).hasSuffix("only the states of the stored backups"))
        #expect(text(Self.report(from: 4, to: 3, observed: 1)).hasSuffix("from \(F.ago(4)) to \(F.ago(3))"))
        var moved = Self.report(from: 9, to: 3, observed: 1)
        moved.backup.loggedFrom = F.ago(5)
        #expect(
            text(moved).hasSuffix("before that the stored backups"))
    }

    @Test("A log that is older than its policy allows is a finding, also while its condition is true")
    func loss() {
        func codes(_ age: Int64) -> [FindingCode] {
            Self.report(from: 500, to: age, observed: 1).findings.map(\.finding.code)
        }
        #expect(!codes(105).contains(.logBehind) && codes(106).contains(.logBehind))
    }
}
