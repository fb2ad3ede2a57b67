import Model
import Testing

@testable import Inspectors

struct GrowingStorageTests {
    private var cluster = EtcdCluster()
    private let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    init() {
        var policy = BackupPolicy()
        (policy.log, policy.interval, policy.retention.keepLast) = (ChangeLogPolicy(), .seconds(3600), 2)
        (cluster.spec.backup, cluster.status.backup) = (policy, ClusterBackupStatus())
        cluster.status.backup?.maps = [RestoreMapStatus()]
    }

    @Test(
        "A backup on request, or a monthly one, is named while it keeps the log",
        arguments: [(3, true, false), (3, false, true), (700, true, true)])
    mutating func keptLog(hours: Int64, isScheduled: Bool, isNamed: Bool) {
        let backups = [hours, 2, 1].map { [now] age in
            var backup = EtcdBackup()
            backup.metadata = ObjectMeta(name: "b\(age)")
            if isScheduled || age != hours { backup.metadata.labels[EtcdBackup.scheduledLabel] = "true" }
            (backup.status.phase, backup.status.storage) = (.succeeded, BackupStorageSpec())
            (backup.status.revision, backup.status.completionTime) = (1000 - age, now - .seconds(age * 3600))
            return backup
        }
        let found = GrowingStorage(cluster: cluster, backups: backups, now: now).findings
        #expect(found.map { $0.message.contains("backup b\(hours) keeps") } == (isNamed ? [true] : []))
        var withdrawn = backups
        withdrawn[0].status.conditions = [
            Condition(.consistent, .false, reason: EtcdBackup.withdrawnReason, message: "")
        ]
        #expect(GrowingStorage(cluster: cluster, backups: withdrawn, now: now).findings.isEmpty)
        cluster.spec.backup?.log?.retention = .seconds(3600)
        #expect(GrowingStorage(cluster: cluster, backups: backups, now: now).findings.isEmpty)
    }

    @Test("No lifecycle rule is advised while the versions may be all that is left")
    mutating func pile() {
        cluster.status.backup?.maps[0].checks.pileTime = now
        #expect(GrowingStorage(cluster: cluster, backups: [], now: now).findings.map(\.code) == [.versionsPileUp])
        cluster.status.backup?.maps[0].faults = [RestoreGap(.missing, "")]
        #expect(GrowingStorage(cluster: cluster, backups: [], now: now).findings.isEmpty)
    }
}
