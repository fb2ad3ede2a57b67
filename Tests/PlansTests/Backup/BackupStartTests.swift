import Model
import Plans
import Testing

/// A backup whose cluster got another incarnation after the backup began.
struct BackupStartTests {
    @Test(
        "It begins again if nothing was transferred, and fails otherwise",
        arguments: [("", BackupPhase.pending, ""), ("/backups/old/1", .failed, "old")])
    func newIncarnation(location: String, phase: BackupPhase, incarnation: String) {
        var (backup, cluster) = (EtcdBackup(), EtcdCluster())
        (backup.status.phase, backup.status.incarnation, backup.status.location) = (.running, "old", location)
        cluster.status.incarnation = "new"
        let step = BackupStep.step(backup, .startable(cluster), now: .now)
        #expect(step.record.status.phase == phase && step.record.status.incarnation == incarnation)
        #expect(step.effects.isEmpty)
    }
}
