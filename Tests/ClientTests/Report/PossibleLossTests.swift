import Model
import Report
import Testing

@testable import Client

/// What the report says that a cluster would lose, and the figures of members that are not observed.
struct PossibleLossTests {
    private typealias F = ReportFixtures

    /// A cluster at revision 10234, whose backup of revision 10000 began five minutes ago, in a situation.
    private static func report(_ situations: String) -> ClusterReport {
        var cluster = F.cluster { $0.status.backup?.recoverableTo = F.ago(301) }
        var (backups, migrations): ([EtcdBackup], [EtcdMigration]) = ([], [])
        for situation in situations.split(separator: " ") {
            switch situation {
            case "idle": cluster.status.backup?.revision = 10234
            case "none": (cluster.spec.backup, cluster.status.backup) = (nil, nil)
            case "restoring": cluster.status.restore = ClusterRestoreStatus()
            case "stale": cluster.status.observedTime = F.ago(120)
            case "unshared": cluster.status.backup?.notSharedWith = ["b"]
            case "suspended": cluster.spec.backup?.suspend = true
            case "paused":
                cluster.spec.paused = true
                cluster.status.backup?.nextTime = F.ago(2400)
            case "old":
                cluster.status.backup?.recoverableTo = F.ago(6001)
                cluster.status.backup?.lastSuccessTime = F.ago(6000)
            case "policy": cluster.spec.backup?.log = ChangeLogPolicy()
            case "logged":
                cluster.status.backup?.log = ChangeLogStatus()
                cluster.status.backup?.log?.revision = 10230
                cluster.status.backup?.recoverableTo = F.ago(4)
            case "copy":
                var (policy, copy) = (BackupCopy(), BackupCopyStatus())
                (policy.name, copy.name, copy.lastBackup, copy.revision) = ("far", "far", "first", 10000)
                (copy.recoverableTo, copy.checkedTime) = (F.ago(400), F.ago(60))
                cluster.spec.backup?.copies = [policy]
                cluster.status.backup?.copies = [copy]
            case "behind": cluster.status.backup?.copies[0].behindTime = F.ago(7000)
            case "damaged": cluster.status.backup?.copies[0].damaged = ["first": "its checksum differs"]
            case "unchecked": cluster.status.backup?.copies[0].checkedTime = F.ago(20_000)
            case "former": cluster.status.backup?.copies[0].incarnation = "former"
            case "foreign": migrations[0].status.sourceClusterID = "other"
            case "different":
                migrations[0].status.proof?.verdict = .different
                migrations[0].status.proof?.differenceCount = 1
            case "back":
                cluster.status.history = ClusterHistoryStatus()
                cluster.status.history?.lowerRevision = 10234
            case "silent":
                cluster.status.phase = .quorumLost
                for index in 0..<3 { cluster.status.members[index].figuresTime = F.ago(60) }
            case "hibernated":
                cluster.status.phase = .hibernated
                cluster.status.hibernation = ClusterHibernationStatus()
                cluster.status.hibernation?.time = F.ago(2)
                cluster.status.hibernation?.backup = "last"
                for index in 0..<3 { cluster.status.members[index].keyCount = KeyCount(0, at: 1, time: F.ago(20)) }
                backups = [F.backup("last", finished: 300)]
                backups[0].status.startTime = F.ago(301)
                backups[0].status.keys = 10_000
            default:
                var migration = EtcdMigration()
                migration.metadata = ObjectMeta(name: "move")
                migration.spec.sourceRef.name = "orders"
                migration.status.phase = situation == "standby" ? .ready : .seeding
                migration.status.proof = MigrationProof()
                migration.status.proof?.verdict = .equal
                migration.status.conditions = [Condition(.synced, .true, reason: "Synced", message: "")]
                migration.status.sourceTime = F.ago(1)
                migration.status.lag = .seconds(2)
                migrations = [migration]
            }
        }
        return ReportBuilder(at: F.now).report([cluster], inspections: [], backups: backups, migrations: migrations)
            .clusters[0]
    }

    @Test(
        "The loss is exact, a bound, or unknown",
        arguments: [
            ("", "up to 5m2s of writes"), ("idle", "nothing as of 2s ago"), ("none", "everything"),
            ("none restoring", "an unknown amount"),
            ("idle stale", "up to 2m1s of writes"), ("idle silent", "up to 1m1s of writes"),
            ("unshared", "an unknown amount"), ("idle back", "an unknown amount"),
            ("policy logged", "up to 5s of writes"), ("standby", "up to 4s of writes"),
            ("none standby", "up to 4s of writes"), ("seeding", "up to 5m2s of writes"),
            ("hibernated", "at least 234 revisions"), ("idle hibernated", "only writes during its stop"),
        ])
    func loss(situation: String, expected: String) {
        #expect(Self.report(situation).loss.text(at: F.now) == expected)
    }

    @Test(
        "A copy or a standby counts only if it is known to have this cluster's data",
        arguments: [
            ("copy", "Backup"), ("unshared copy", "Copy"), ("unshared copy behind", "Copy"),
            ("unshared copy damaged", ""), ("unshared copy behind damaged", ""), ("unshared copy unchecked", ""),
            ("unshared copy behind unchecked", ""), ("unshared copy former", ""), ("unshared copy standby", "Standby"),
            ("unshared standby foreign", ""), ("unshared standby different", ""),
        ])
    func places(situation: String, source: String) {
        let loss = Self.report(situation).loss
        #expect((loss.source?.rawValue ?? "") == source)
        #expect(loss.extent == (source.isEmpty ? .unknown : .recent))
    }

    @Test(
        "A loss above the schedule is a warning, also if no backups are made on purpose",
        arguments: [
            ("suspended", false), ("suspended old", true), ("suspended old idle", false), ("suspended policy", true),
            ("suspended policy logged", false), ("paused old", true), ("policy", true),
        ])
    func warning(situation: String, warns: Bool) {
        let warnings = Self.report(situation).findings.filter { $0.severity == .warning }.map(\.finding.code.rawValue)
        #expect(warnings.contains { ["BackupsEnded", "BackupOverdue", "LogBehind"].contains($0) } == warns)
    }

    @Test("The figures of members that are not observed are marked", arguments: ["hibernated", "stale"])
    func marks(situation: String) {
        let text = ClusterText(paint: Paint(isEnabled: false), now: F.now).lines(Self.report(situation))
            .joined(separator: "\n")
        #expect(text.contains("revision at least 10234") && text.contains(">=10234"), "\(text)")
        #expect(text.contains("? 10000") == (situation == "hibernated"), "\(text)")
    }

    @Test("The remedy for a database that its newest data fills begins with a higher quota")
    func fullDatabase() {
        let cluster = F.cluster {
            $0.spec.storage.quota = .mebibytes(64)
            $0.status.conditions = [Condition(.progressing, .false, reason: "DatabaseFull", message: "")]
        }
        let health = F.inspection(.health) {
            $0.status.findings = [Finding(.alarmNoSpace, .critical, "full", remedy: "Compact it.")]
        }
        let remedy = F.report([cluster], [health]).clusters[0].findings.first?.finding.remedy ?? ""
        #expect(remedy.hasPrefix("Raise the quota: run `lodestone patch ec orders") && remedy.contains("128Mi"))
    }
}
