import Model
import Testing

@testable import Inspectors
@testable import Report

struct BackupCopyReportTests {
    @Test("A copy is green, and its lag 0, only with a verified backup and a recent check")
    func states() {
        let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
        let cases: [((inout BackupCopyStatus) -> Void, BackupCopyStatus.State, Duration?, [FindingCode])] = [
            ({ _ in }, .copied, .zero, []),
            ({ $0 = BackupCopyStatus() }, .pending, nil, []),
            ({ $0.behindTime = now - .seconds(900) }, .copied, .seconds(900), []),
            ({ $0.behindTime = now - .seconds(901) }, .behind, .seconds(901), [.backupCopyBehind]),
            ({ $0.checkedTime = now - .seconds(10_801) }, .unknown, nil, [.backupCopyBehind]),
            ({ $0.logMessage = "no answer" }, .failing, nil, [.backupCopyBehind]),
            ({ $0.damaged = ["a": "too short"] }, .damaged, nil, [.backupCopyDamaged]),
            ({ $0.retentionMessage = "denied" }, .copied, .zero, [.backupDeletionRefused]),
        ]
        for (change, state, lag, codes) in cases {
            var copy = BackupCopyStatus()
            (copy.lastBackup, copy.checkedTime) = ("b", now)
            change(&copy)
            let report = BackupCopyReport(copy, at: now)
            #expect(report.state == state && report.lag == lag)
            #expect(CopyFindings.findings(about: [copy], of: ObjectMeta(name: "prod"), at: now).map(\.code) == codes)
        }
    }
}
