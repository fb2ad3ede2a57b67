import Model
import Testing

@testable import Admission
@testable import Controller

struct ScheduleWarningTests {
    @Test(
        "A schedule that never occurs or occurs every minute of some hours causes a warning",
        arguments: [
            ("* */5 * * *", "for once in these hours, use \"0 */5 * * *\""), ("* 3 * * *", "use \"0 3 * * *\""),
            ("0 3 31 2 *", "never occurs"), ("0 */5 * * *", nil), ("* * * * *", nil), ("*/5 3 * * *", nil),
            ("0 0 29 2 *", nil), ("@daily", nil),
        ])
    func warnings(line: String, words: String?) {
        for isDrill in [false, true] {
            var cluster = EtcdCluster()
            cluster.spec.backup = BackupPolicy()
            if isDrill {
                cluster.spec.backup?.drill = DrillPolicy()
                cluster.spec.backup?.drill?.schedule = line
            } else {
                cluster.spec.backup?.schedule = line
            }
            let warnings = RecordRules.warnings(of: cluster).filter { $0.contains("schedule") }
            #expect(warnings.count == (words == nil ? 0 : 1))
            #expect(words.map { warnings.first?.contains($0) ?? false } ?? true, "\(warnings)")
        }
    }
}
