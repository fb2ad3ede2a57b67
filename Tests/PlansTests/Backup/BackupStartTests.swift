import Model
import Plans
import Testing

/// How the job of a running backup starts and ends.
struct BackupStartTests {
    @Test(
        "With a new incarnation it begins again if nothing was transferred, and fails otherwise",
        arguments: [("", BackupPhase.pending, ""), ("/backups/old/1", .failed, "old")])
    func newIncarnation(location: String, phase: BackupPhase, incarnation: String) {
        var (backup, cluster) = (EtcdBackup(), EtcdCluster())
        (backup.status.phase, backup.status.incarnation, backup.status.location) = (.running, "old", location)
        cluster.status.incarnation = "new"
        let step = BackupStep.step(backup, .startable(cluster), now: .now)
        #expect(step.record.status.phase == phase && step.record.status.incarnation == incarnation)
        #expect(step.effects.isEmpty)
    }

    private static var running: EtcdBackup {
        var backup = EtcdBackup()
        backup.status.phase = .running
        return backup
    }

    @Test("The record gets the location of the job in the pass that starts it")
    func location() {
        let pass = TimedPass<BackupStep>(Self.running, .startable(EtcdCluster())) { _, facts in
            facts = .started(location: .success("/backups/1"))
        }
        #expect(pass.effects == ["transfer"])
        #expect(pass.record.status.location == "/backups/1")
    }

    @Test("Of two backups with one second and one revision, the later one is the newest, whatever their names are")
    func sameSecond() {
        let second = Timestamp(secondsSinceEpoch: 1_795_237_200)
        let backups = [("z", 100), ("a", 900)].map { name, milliseconds in
            var (backup, stored) = (Self.running, StoredBackup())
            (backup.metadata.name, stored.finishTime) = (name, second + .milliseconds(milliseconds))
            return BackupStep.step(backup, .transfer(.succeeded(stored)), now: second).record
        }
        #expect(backups.map(\.status.completionTime) == [second, second])
        #expect(BackupSchedulePlan(backups, incarnation: "", at: second).status(nextTime: nil).lastBackup == "a")
        #expect(
            RetentionPlan(of: backups, policy: RetentionPolicy(BackupRetention()), at: second).kept.first?.backup.name
                == "a")
    }

    @Test("A backup that starts again takes the encryption that its cluster has got meanwhile, and stores it first")
    func newEncryption() {
        var cluster = EtcdCluster()
        cluster.spec.backup = BackupPolicy()
        cluster.spec.backup?.encryption = BackupEncryption()
        let first = BackupStep.step(Self.running, .startable(cluster), now: .now)
        #expect(first.record.status.encryption != nil && first.effects.isEmpty)
        #expect(BackupStep.step(first.record, .startable(cluster), now: .now).effects == [.transfer(cluster)])
    }

    @Test("The job is collected only after its end")
    func collection() {
        #expect(TimedPass<BackupStep>(Self.running, .transfer(.running(nil))).effects.isEmpty)
        #expect(TimedPass<BackupStep>(Self.running, .transfer(.cancelled)).effects == ["collect"])
    }

    @Test("A backup that has waited for a Secret has no obstacle once its transfer starts")
    func obstacleEnds() {
        let problem = AccessProblem(reason: "SecretMissing", description: "it does not exist")
        let waiting = BackupStep.step(Self.running, .started(location: .failure(problem)), now: .now).record
        #expect(waiting.status.obstacle?.reason == "SecretMissing")
        let started = BackupStep.step(waiting, .started(location: .success("/backups")), now: .now).record
        #expect(started.status.obstacle == nil)
        #expect(started.status.conditions[.ready]?.status == .unknown)
    }
}
