import Model
import Testing

@testable import Plans

struct ChangeLogPlanTests {
    private static let now = BackupPlanTests.now

    private static func minutesAgo(_ minutes: Int64) -> Timestamp { now - .seconds(minutes * 60) }

    @Test(
        "After a gap, and without a backup in the storage, a new one is made; after a gap it waits for the recording",
        arguments: [
            // How many minutes ago the gap and the newest backup began.
            (nil, 60, true, true, .settled), (nil, 60, false, false, .again), (nil, nil, false, false, .needsBackup),
            (5, 60, false, false, .again), (5, 60, true, false, .again), (5, 60, true, true, .needsBackup),
            (5, nil, true, false, .again), (5, nil, true, true, .needsBackup), (5, 2, true, true, .settled),
        ] as [(Int64?, Int64?, Bool, Bool, ChangeLogPlan.Need)])
    func step(gap: Int64?, backup: Int64?, isRecording: Bool, hasProgress: Bool, expected: ChangeLogPlan.Need) {
        var log = ChangeLogStatus()
        log.gapTime = gap.map { Self.minutesAgo($0) }
        let base = backup.map { minutes in
            var base = EtcdBackup()
            base.status.startTime = Self.minutesAgo(minutes)
            return base
        }
        let step = ChangeLogPlan.need(for: log, behind: base, isRecording: isRecording, hasProgress: hasProgress)
        #expect(step == expected)
    }

    @Test(
        "A gap that is not closed soon is reported, because the latest changes cannot be restored",
        arguments: [
            // How many minutes ago the gap began, and up to when all changes are stored.
            (nil, 0, "True Recording"), (nil, 5, "False LogBehind"), (1, 1, "Unknown NotBegun"),
            (0, 5, "False LogBehind"), (0, nil, "Unknown NotBegun"),
        ] as [(Int64?, Int64?, String)])
    func condition(gap: Int64?, stored: Int64?, expected: String) {
        var log = ChangeLogStatus()
        log.gapTime = gap.map { Self.minutesAgo($0) }
        log.time = stored.map { Self.minutesAgo($0) }
        log.revision = gap == nil ? 9 : nil
        let condition = ChangeLogPlan.condition(log, ChangeLogPolicy(), at: Self.now)
        #expect("\(condition.status.rawValue) \(condition.reason)" == expected)
        // A new backup closes the gap, but nothing is recorded behind it yet.
        log.gapTime = nil
        #expect(ChangeLogPlan.condition(log, ChangeLogPolicy(), at: Self.now).reason == condition.reason)
    }

    @Test(
        "A storage that is used again gets a gap and a new backup, not the missed changes with a wrong time",
        arguments: [
            // The storage of the former log, those of the backups from old to new, and whether the former job runs.
            ("/b", ["/a", "/b"], true, nil), ("/b", ["/a"], true, nil), ("/b", ["/a"], false, nil),
            (nil, ["/a", "/b"], false, nil), (nil, ["/b", "/a"], false, 2), ("/a", ["/a"], false, 1),
        ] as [(String?, [String], Bool, Int64?)])
    func returned(former: String?, paths: [String], isRunning: Bool, after: Int64?) {
        var (cluster, policy, log) = (EtcdCluster(), BackupPolicy(), ChangeLogStatus())
        policy.log = ChangeLogPolicy()
        (log.storage, log.incarnation) = (former.map { BackupStorageSpec().resolved(in: $0) }, "7")
        cluster.status.incarnation = "7"
        cluster.status.backup = ClusterBackupStatus()
        cluster.status.backup?.log = log
        let place = BackupStorageSpec().resolved(in: "/a")
        var backups: [EtcdBackup] = []
        func add(in path: String, at time: Timestamp) {
            var backup = EtcdBackup()
            backup.metadata.labels[EtcdBackup.scheduledLabel] = "true"
            backup.status.phase = .succeeded
            backup.status.incarnation = "7"
            backup.status.storage = BackupStorageSpec().resolved(in: path)
            backup.status.revision = Int64(backups.count + 1)
            backup.status.startTime = time
            backup.status.completionTime = time
            backups.append(backup)
        }
        func advance(_ job: JobState<ChangeLogPlan.Progress, Int64>) -> (ChangeLogPlan.Need, ScheduleEffect?) {
            var step = Step<EtcdCluster, ScheduleEffect>(cluster)
            let plan = BackupSchedulePlan(backups, incarnation: "7", at: Self.now)
            let need = ChangeLogPlan.advance(&step, plan, policy, job, in: place, at: Self.now)
            cluster = step.record
            return (need, step.effects.last)
        }
        for (index, path) in paths.enumerated() { add(in: path, at: Self.minutesAgo(Int64(9 - index))) }
        if isRunning { #expect(advance(.running(nil)).1 == .endLog) }
        #expect(advance(.absent).1 == .record(place, after: after))
        guard after == nil else { return }
        let progress = ChangeLogPlan.Progress(revision: 2, time: Self.now)
        #expect(advance(.running(progress)).0 == .needsBackup)
        add(in: "/a", at: Self.now)
        #expect(advance(.running(progress)).1 == .stopRecording)
        #expect(advance(.cancelled).1 == .record(place, after: Int64(backups.count)))
    }

    @Test("A record that was created again does not continue the log of a history that was given up")
    func acceptedLoss() {
        let backups = ["7", "7-accepted-900", "7-accepted-1000", "7-accepted-1000-unaccepted", "8-accepted-2000"].map {
            (incarnation: String) in
            var backup = EtcdBackup()
            backup.status.incarnation = incarnation
            return backup
        }
        #expect(ClusterIdentity.histories(of: "7", among: backups) == ["7-accepted-1000", "7-accepted-900", "7"])
        var cluster = EtcdCluster()
        var history = ClusterHistoryStatus()
        history.clusterID = "7"
        (cluster.status.clusterID, cluster.status.incarnation, cluster.status.history) = ("7", "7", history)
        ClusterIdentity.recallAcceptance(&cluster, from: [backups[0]])
        #expect(cluster.backupIncarnation == "7")
        ClusterIdentity.recallAcceptance(&cluster, from: backups)
        #expect(cluster.backupIncarnation == "7-accepted-1000")
    }

    @Test("A recording that starts after a long pause is not stopped before it can report its progress")
    func afterPause() {
        var (cluster, policy, log) = (EtcdCluster(), BackupPolicy(), ChangeLogStatus())
        var backup = BackupPlanTests.backup(.succeeded, minutes: 0, incarnation: "7")
        let place = BackupStorageSpec().resolved(in: "/a")
        (policy.log, backup.status.storage) = (ChangeLogPolicy(), place)
        (log.storage, log.incarnation, log.time) = (place, "7", Self.minutesAgo(30))
        (cluster.status.incarnation, cluster.status.backup) = ("7", ClusterBackupStatus())
        cluster.status.backup?.log = log
        var step = Step<EtcdCluster, ScheduleEffect>(cluster)
        let plan = BackupSchedulePlan([backup], incarnation: "7", at: Self.now)
        _ = ChangeLogPlan.advance(&step, plan, policy, .absent, in: place, at: Self.now)
        _ = ChangeLogPlan.advance(&step, plan, policy, .running(nil), in: place, at: Self.now + .seconds(1))
        #expect(step.effects == [.record(place, after: 1)])
    }

    @Test("A recording without progress is restarted, but not while it waits for the storage with changes in memory")
    func stuck() {
        var log = ChangeLogStatus()
        func isStuck(_ progress: ChangeLogPlan.Progress?) -> Bool {
            ChangeLogPlan.isStuck(progress, log, for: .seconds(120), at: Self.now)
        }
        #expect(!isStuck(nil), "it has just started")
        log.time = Self.minutesAgo(3)
        #expect(isStuck(nil))
        #expect(isStuck(ChangeLogPlan.Progress(revision: 9, time: Self.minutesAgo(3))))
        #expect(!isStuck(ChangeLogPlan.Progress(revision: 9, time: Self.minutesAgo(1))))
        #expect(!isStuck(ChangeLogPlan.Progress(revision: 9, time: Self.minutesAgo(90), problem: "no answer")))
        var waiting = ChangeLogPlan.Progress(revision: 9, time: Self.minutesAgo(90))
        waiting.hasUnstored = true
        #expect(!isStuck(waiting), "the storage hangs, or has just taken the first segment after an outage")
    }
}
