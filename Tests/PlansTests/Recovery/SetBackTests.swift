import Model
import Testing

@testable import Plans

/// When members that serve are given up for an earlier state.
struct SetBackTests {
    private static let now = Timestamp(secondsSinceEpoch: 10_000)

    /// A serving cluster at revision 90, after the controller has taken the request for revision 7.
    private static var requested: EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.status.incarnation = "old"
        cluster.status.clusterID = "c1"
        cluster.status.revision = 90
        cluster.metadata.annotations[EtcdCluster.operationKey] =
            #"{"id": "1", "type": "Recover", "members": ["first"], "revision": 7, "backup": "last"}"#
        return RecoveryStep.takeRequest(cluster, now: now).record
    }

    @Test("The members get exactly the chosen revision, raised above the present one")
    func restoredState() throws {
        let restore = try #require(RecoveryStep.restoringSpec(of: Self.requested).restore)
        #expect(restore.backupRef?.name == "first" && restore.revision == 7 && !restore.latest)
        #expect(restore.revisionBump == RevisionRaise.usual)
    }

    @Test("A state that cannot be built leaves no recovery, and stops no member")
    func unbuildableState() {
        var facts = RecoveryFacts()
        facts.done = [.collect(.check)]
        facts.job = .failed(RestoreFailure("LogDamaged", "the log is damaged", .over))
        let step = RecoveryStep.step(Self.requested, facts, now: Self.now)
        #expect(step.effects.isEmpty && step.record.status.recovery == nil)
        #expect(step.record.status.operation?.state == .failed && step.record.status.clusterID == "c1")
    }

    @Test(
        "Only a recent backup of the present members lets them stop",
        arguments: [
            (BackupPhase.succeeded, "orders", "old", 9_990, nil),
            (.failed, "orders", "old", 9_990, "PresentNotBackedUp"),
            (.succeeded, "other", "old", 9_990, "PresentNotBackedUp"),
            (.succeeded, "orders", "older", 9_990, "PresentNotBackedUp"),
            (.succeeded, "orders", "old", 6_000, "PresentNotBackedUp"),
        ] as [(BackupPhase, String, String, Int64, String?)])
    func presentBackup(phase: BackupPhase, owner: String, incarnation: String, time: Int64, reason: String?) {
        var backup = Self.backup
        backup.spec.clusterRef.name = owner
        backup.status.phase = phase
        backup.status.incarnation = incarnation
        backup.status.completionTime = Timestamp(secondsSinceEpoch: time)
        let facts = SetBack.Facts(present: backup, migrations: [], silentHosts: [])
        #expect(SetBack.refusal(of: Self.requested, facts)?.reason == reason)
    }

    @Test("A change of the members is awaited, unless it rests until a wave", arguments: [false, true])
    func change(rests: Bool) {
        var cluster = Self.requested
        cluster.status.rollout = ClusterRolloutStatus()
        cluster.showProgress(rests ? EtcdRollout.waitReason : "Configuring", "", at: Self.now)
        let facts = SetBack.Facts(present: Self.backup, migrations: [], silentHosts: [])
        #expect(SetBack.refusal(of: cluster, facts)?.reason == (rests ? nil : "ChangeRunning"))
    }

    @Test("A migration that follows the cluster is ended first", arguments: [MigrationPhase.preflight, .cancelled])
    func migration(phase: MigrationPhase) {
        var migration = EtcdMigration()
        migration.spec.sourceRef.name = "orders"
        migration.status.phase = phase
        let facts = SetBack.Facts(present: Self.backup, migrations: [migration], silentHosts: [])
        #expect(SetBack.refusal(of: Self.requested, facts)?.reason == (phase.isOver ? nil : "MigrationRunning"))
    }

    @Test("The source of a completed migration stays frozen", arguments: [("c1", true), ("earlier", false)])
    func frozenSource(sourceID: String, isRefused: Bool) {
        var migration = EtcdMigration()
        migration.spec.sourceRef.name = "orders"
        migration.spec.cutover.freeze = .alarm
        migration.status.phase = .completed
        migration.status.sourceClusterID = sourceID
        migration.status.freezeTime = Self.now
        let facts = SetBack.Facts(present: Self.backup, migrations: [migration], silentHosts: [])
        #expect(SetBack.refusal(of: Self.requested, facts)?.reason == (isRefused ? "SourceFrozen" : nil))
    }

    private static var backup: EtcdBackup {
        var backup = EtcdBackup()
        backup.spec.clusterRef.name = "orders"
        backup.status.phase = .succeeded
        backup.status.incarnation = "old"
        backup.status.completionTime = now
        return backup
    }
}
