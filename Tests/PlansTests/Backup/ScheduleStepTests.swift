import Model
import Testing

@testable import Plans

struct ScheduleStepTests {
    private static let now = BackupPlanTests.now

    /// A cluster with a policy, and what is known about its one good backup.
    private static func cluster(_ change: (inout BackupPolicy) -> Void = { _ in }) -> (EtcdCluster, ScheduleFacts) {
        var (cluster, policy) = (EtcdCluster(), BackupPolicy())
        policy.interval = .seconds(3600)
        change(&policy)
        (cluster.spec.backup, cluster.status.clusterID, cluster.status.incarnation) = (policy, "7", "a")
        var backup = EtcdBackup()
        (backup.status.phase, backup.status.incarnation, backup.status.revision) = (.succeeded, "a", 5)
        (backup.status.completionTime, backup.status.storage) = (now, policy.storage.resolved(in: "/new"))
        return (cluster, ScheduleFacts([backup], of: cluster, defaultDirectory: "/new", at: now))
    }

    @Test("Rights are stored while a cluster has backups, and BackupReady is false when that fails for long")
    func rights() {
        var (cluster, facts) = Self.cluster()
        func effect(_ job: JobState<RightsPlan.Progress, Bool>) -> ScheduleEffect? {
            RightsPlan.effect(for: cluster, facts.plan, job)
        }
        #expect(effect(.absent) == .recordRights && effect(.running(nil)) == nil && effect(.cancelled) == .endRights)
        var progress = RightsPlan.Progress()
        for (second, problem, reason) in [
            (0, "full", "BackupSucceeded"), (30, "full", "BackupSucceeded"), (45, "full", "RightsNotStored"),
            (60, nil, "BackupSucceeded"), (75, "full", "BackupSucceeded"),
        ] as [(Int, String?, String)] {
            progress = progress.next(problem: problem, at: Self.now + .seconds(second))
            facts.rights = .running(progress)
            let status = ScheduleStep.step(cluster, facts, now: Self.now).step.record.status
            #expect(status.conditions[.backupReady]?.reason == reason, "\(second)")
        }
        cluster.spec.backup?.suspend = true
        #expect(effect(.absent) == nil && effect(.running(nil)) == .endRights)
        cluster.spec.backup = nil
        #expect(effect(.absent) == nil && effect(.running(nil)) == .endRights)
    }

    @Test(
        "A loss that the log has found ends when a member is outvoted that has not agreed since",
        arguments: [(-30, true, false), (30, true, true), (nil, true, true), (-30, false, true)] as [(Int?, Bool, Bool)]
    )
    func explainedFork(agreed: Int?, isOutvoted: Bool, isLoss: Bool) {
        var (cluster, history, member) = (Self.cluster().0, ClusterHistoryStatus(), DoubtedMember())
        (history.clusterID, history.highestRevision, history.forkedRevision) = ("7", 366, 343)
        history.seenTime = Self.now
        (member.isOutvoted, member.agreedTime) = (isOutvoted, agreed.map { Self.now + .seconds($0) })
        (cluster.status.history, cluster.status.doubtedMembers) = (history, [member])
        let facts = ScheduleFacts([], of: cluster, defaultDirectory: "/new", at: Self.now)
        #expect(ScheduleStep.step(cluster, facts, now: Self.now).step.record.history?.wentBack == isLoss)
    }

    @Test(
        "Backups in a directory that another controller lacks are not ready",
        arguments: [([], "True BackupSucceeded"), (["two"], "Unknown StorageNotShared")])
    func unshared(lacking: [String], expected: String) throws {
        var (cluster, facts) = Self.cluster()
        facts.lacking = lacking
        cluster = ScheduleStep.step(cluster, facts, now: Self.now).step.record
        let ready = try #require(cluster.status.conditions[.backupReady])
        #expect("\(ready.status.rawValue) \(ready.reason)" == expected)
        #expect(cluster.status.backup?.notSharedWith == lacking)
    }

    @Test(
        "A folder with another cluster's data ends the log and its pruning, and a taken one all retention",
        arguments: [
            (.usable, "BackupSucceeded", true), (.shared("why"), "FolderShared", false),
            (.taken("why"), "FolderTaken", nil),
        ] as [(FolderFact, String, Bool?)])
    func folder(fact: FolderFact, reason: String, prunesLog: Bool?) {
        let (cluster, known) = Self.cluster { $0.log = ChangeLogPolicy() }
        func step(_ cluster: EtcdCluster, _ fact: FolderFact?) -> ScheduleStep {
            let facts = ScheduleFacts(known.backups, of: cluster, defaultDirectory: "/new", folder: fact, at: Self.now)
            return ScheduleStep.step(cluster, facts, now: Self.now)
        }
        let judged = step(cluster, fact)
        #expect(judged.step.record.status.conditions[.backupReady]?.reason == reason)
        #expect(judged.retention?.prunesLog == prunesLog)
        #expect(judged.step.effects.contains { if case .record = $0 { true } else { false } } == (fact == .usable))
        // A controller that has just started does not know better.
        #expect(step(judged.step.record, nil).step.record.status.conditions[.backupReady]?.reason == reason)
    }

    @Test(
        "Changed node files cause one backup, unless backups are suspended",
        arguments: [(-1, false, false), (0, false, true), (0, true, false), (9000, false, false)])
    func nodeFiles(changed: Int, isSuspended: Bool, expected: Bool) {
        var (cluster, facts) = Self.cluster { ($0.nodeFiles, $0.suspend) = (NodeFilePolicy(), isSuspended) }
        var backup = facts.backups[0]
        backup.metadata.creationTimestamp = Self.now
        cluster[node: "cp1"].changeTime = Self.now + .seconds(changed)
        facts = ScheduleFacts([backup], of: cluster, defaultDirectory: "/new", at: Self.now)
        let effects = ScheduleStep.step(cluster, facts, now: Self.now + .seconds(20)).step.effects
        #expect(effects.contains { if case .create = $0 { true } else { false } } == expected)
    }

    @Test(
        "The first backup waits for the users of a new cluster, but not for long",
        arguments: [(44, false, false), (45, false, true), (1, true, true)])
    func firstBackup(seconds: Int, hasUsers: Bool, expected: Bool) {
        var cluster: EtcdCluster = Self.cluster().0
        cluster.spec.auth = ClusterAuth()
        cluster.spec.auth?.enabled = true
        func creates(at now: Timestamp) -> Bool {
            let facts = ScheduleFacts([], of: cluster, defaultDirectory: "/new", at: now)
            let step = ScheduleStep.step(cluster, facts, now: now).step
            cluster = step.record
            return step.effects.contains { if case .create = $0 { true } else { false } }
        }
        #expect(!creates(at: Self.now))
        if hasUsers { cluster.status.conditions.append(Condition(.usersReady, .true, reason: "Applied", message: "")) }
        #expect(creates(at: Self.now + .seconds(seconds)) == expected)
    }

    @Test("Other credentials for the same place continue the log, and a backup proves them")
    func samePlace() {
        var (cluster, facts) = Self.cluster { $0.log = ChangeLogPolicy() }
        facts.recording = .absent
        cluster = ScheduleStep.step(cluster, facts, now: Self.now).step.record
        facts.recording = .running(ChangeLogPlan.Progress(revision: 9, time: Self.now))
        cluster.spec.backup?.storage.path = "/new/"
        let step = ScheduleStep.step(cluster, facts, now: Self.now).step
        #expect(step.record.status.backup?.log?.revision == 9 && step.record.status.backup?.log?.gapTime == nil)
        #expect(step.effects.map { "\($0)".prefix { $0 != "(" } } == ["create"])
    }

    @Test(
        "The progress of a recording counts only for its own storage and incarnation",
        arguments: [("/new", "a", true), ("/former", "a", false), ("/new", "former", false)])
    func formerLog(path: String, incarnation: String, counts: Bool) {
        var (cluster, facts) = Self.cluster { $0.log = ChangeLogPolicy() }
        var log = ChangeLogStatus()
        (log.storage, log.incarnation) = (BackupStorageSpec().resolved(in: path), incarnation)
        cluster.status.backup = ClusterBackupStatus()
        cluster.status.backup?.log = log
        facts.recording = .running(ChangeLogPlan.Progress(revision: 9, time: Self.now))
        // The job may need more than one pass to end.
        for _ in 0..<2 {
            let step = ScheduleStep.step(cluster, facts, now: Self.now).step
            cluster = step.record
            #expect(step.effects == (counts ? [] : [.endLog]))
            #expect(cluster.status.conditions[.logged]?.status == (counts ? .true : .unknown))
            #expect(cluster.status.backup?.log?.revision == (counts ? 9 : nil))
        }
        facts.recording = .cancelled
        let next = ScheduleStep.step(cluster, facts, now: Self.now).step.record.status.backup?.log
        #expect(next?.storage?.path == "/new" && next?.incarnation == "a")
    }

    @Test(
        "A scheduled backup follows the Secret of its cluster's bucket, unlike one with its own storage",
        arguments: [true, false])
    func otherSecret(isScheduled: Bool) throws {
        var (cluster, _) = Self.cluster { ($0.storage.type, $0.storage.s3) = (.s3, S3StorageSpec()) }
        var backup = ScheduleStep.backup(of: cluster, try #require(cluster.spec.backup), at: Self.now)
        if !isScheduled { backup.metadata.labels = [:] }
        cluster.spec.backup?.storage.s3?.credentialsSecretRef = LocalReference(name: "next")
        let present = cluster.spec.backup?.storage
        #expect((BackupStep.wantedStorage(of: backup, cluster) == present) == isScheduled)
        (backup.status.phase, backup.status.storage) = (.succeeded, backup.spec.storage)
        #expect(BackupStep.followsBucket(backup) == isScheduled)
        #expect(BackupStep.newSettings(for: backup, cluster) == present)
    }
}
