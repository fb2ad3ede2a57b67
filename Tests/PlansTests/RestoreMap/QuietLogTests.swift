import Model
import Testing

@testable import Plans

/// Each test begins with a log that reaches revision 20, and a map that follows it.
struct QuietLogTests {
    private static let start = BackupPlanTests.start + .seconds(600)
    private static let later = start + .seconds(30)

    private var backup = BackupPlanTests.backup(.succeeded, minutes: 0, revision: 10)
    private var cluster = EtcdCluster()
    private var migrations: [EtcdMigration] = []
    private var place = BackupStorageSpec()
    private var progress = ChangeLogPlan.Progress(revision: 25, time: Self.later)

    init() {
        var (policy, span) = (BackupPolicy(), RestoreSpan())
        place.path = "/first"
        (policy.interval, policy.storage, policy.log) = (.seconds(86_400), place, ChangeLogPolicy())
        (cluster.spec.backup, cluster.status.incarnation, backup.status.storage) = (policy, "a", place)
        let first = ChangeLogPlan.Progress(revision: 20, time: Self.start)
        cluster = pass(.absent, at: Self.start)
        cluster = pass(.running(first), at: Self.start)
        (span.firstRevision, span.lastRevision, span.from, span.to) = (10, 20, backup.finishTime, Self.start)
        cluster.status.backup?.maps[0].spans = [span]
        cluster.status.backup?.maps[0].checks.checkedRecordings = 1
        cluster = pass(.running(first), at: Self.start)
    }

    private func pass(_ recording: JobState<ChangeLogPlan.Progress, Int64>, at now: Timestamp) -> EtcdCluster {
        var pass = ClusterPass(over: cluster, at: now)
        var facts = ScheduleFacts([backup], of: cluster, defaultDirectory: "/", at: now)
        facts.recording = recording
        let next = ScheduleStage.step(cluster, facts, in: &pass).record
        var maps = RestoreMapFacts([backup], of: next, defaultDirectory: "/", recording: recording, at: now)
        maps.migrations = migrations
        return RestoreMapStage.step(next, maps, in: &pass).record
    }

    private func order(of cluster: EtcdCluster) -> CheckOrder? {
        var pass = ClusterPass(over: cluster, at: Self.later)
        let facts = RestoreMapFacts([backup], of: cluster, defaultDirectory: "/", recording: .absent, at: Self.later)
        for case .check(let order) in RestoreMapStage.step(cluster, facts, in: &pass).effects { return order }
        return nil
    }

    private var shown: EtcdCluster { QuietLog(progress, in: place, of: "a").shown(in: cluster, at: progress.time) }

    @Test("Readers get what a pass would write, and only a promise that shrinks must be stored")
    func likePass() {
        #expect(shown == pass(.running(progress), at: Self.later))
        #expect(shown.status.backup?.recoverableTo == Self.later && shown.restoreMap?.spans.last?.lastRevision == 25)
        #expect(shown.status.isRoutine(since: cluster.status) && !cluster.status.isRoutine(since: shown.status))
        #expect(QuietLog.isSteady(shown, at: Self.later) && !QuietLog.isSteady(cluster, at: Self.later))
    }

    @Test("The times of a way back are never promised, but its revisions and the latest state are")
    mutating func wayBack() {
        var migration = EtcdMigration()
        (migration.status.phase, migration.status.wayBack) = (.completed, MigrationWayBack())
        (migration.status.completionTime, migration.status.frozenRevision) = (Self.start, 20)
        migrations = [migration]
        cluster = pass(.running(.init(revision: 20, time: Self.start)), at: Self.start)
        #expect(shown.restoreMap == pass(.running(progress), at: Self.later).restoreMap)
        #expect(shown.status.backup?.recoverableTo == Self.later)
        cluster = pass(.running(progress), at: Self.later)
        let last = Self.start + .seconds(1)
        #expect(cluster.restoreMap?.spans.map(\.to) == [last] && cluster.restoreMap?.spans.last?.lastRevision == 25)
        #expect(cluster.status.backup?.recoverableTo == Self.later && cluster.status.backup?.log?.sinceTime == nil)

        migrations = []
        let (back, end) = (Self.later + .seconds(2), Self.later + .seconds(9))
        cluster = pass(.running(progress), at: back)
        cluster = pass(.running(.init(revision: 30, time: end)), at: end)
        #expect(cluster.restoreMap?.spans.map(\.to) == [last, end] && cluster.status.backup?.log?.sinceTime == back)
        #expect(cluster.restoreMap?.gaps.map { [$0.from, $0.to] } == [[last, back]])
        #expect(QuietLog.isSteady(cluster, at: end))
    }

    @Test("A check does not miss the segments that came after its listing", arguments: [20, 15] as [Int64])
    func duringCheck(listed: Int64) throws {
        let (map, next) = (try #require(cluster.restoreMap), shown)
        var (check, listing) = (StorageCheck(CheckOrder(former: map, time: Self.start)), StorageCheck.Listing())
        listing.contents.backups = [
            .init(backup.storedName, revision: 10, started: backup.finishTime, finished: backup.finishTime)
        ]
        listing.contents.segments = [.init(after: 10, through: listed)]
        while let action = check.next { check.take(.success(action == .list ? .listed(listing) : .done)) }
        var facts = RestoreMapFacts(
            [backup], of: next, defaultDirectory: "/", recording: .running(progress), at: Self.later)
        facts.jobs[map.job] = .succeeded(check)
        var pass = ClusterPass(over: next, at: Self.later)
        let faults = RestoreMapStage.step(next, facts, in: &pass).record.restoreMap?.faults
        #expect(faults?.map(\.afterRevision) == (listed == 20 ? [] : [15]))
    }

    @Test("The storage is checked when the quorum is lost, because no recorder shows the end of the log then")
    mutating func lostQuorum() throws {
        cluster.status.backup?.maps[0].nextTime = Self.later + .seconds(600)
        for phase in [ClusterPhase.running, .quorumLost] {
            cluster.status.phase = phase
            let state = try #require(order(of: cluster)).state
            cluster.status.backup?.maps[0].checks.state = state
            #expect(order(of: cluster) == nil)
        }
    }

    @Test(
        "The storage is checked after a sealing has left unencrypted objects, so that the report can name the cause",
        arguments: [ConditionStatus.false, .true])
    mutating func refusedSealing(status: ConditionStatus) throws {
        cluster.status.backup?.maps[0].nextTime = Self.later + .seconds(600)
        var condition = Condition(.encrypted, status, reason: "Any", message: "before the sealing")
        cluster.status.conditions.set(condition, at: Self.start, generation: nil)
        let state = try #require(order(of: cluster)).state
        cluster.status.backup?.maps[0].checks.state = state
        #expect(order(of: cluster) == nil)
        condition.message = "after the sealing"
        cluster.status.conditions.set(condition, at: Self.later, generation: nil)
        #expect((order(of: cluster) != nil) == (status == .false))
    }

    @Test("All other progress waits for a pass")
    func news() {
        let obstacles: [String: (inout Self) -> Void] = [
            "a problem": { $0.progress = $0.progress.interrupted(by: "the disk is full") },
            "changes without times": { $0.progress.untimedThrough = 25 },
            "a stall": { $0.progress = .init(revision: 25, time: Self.start + .seconds(200)) },
            "a lower revision": { $0.progress = .init(revision: 19, time: Self.later) },
            "an earlier time": { $0.progress = .init(revision: 25, time: Self.start - .seconds(1)) },
            "another storage": { $0.place.path = "/second" },
            "another incarnation": { $0.cluster.status.backup?.log?.incarnation = "b" },
            "a gap": { $0.cluster.status.backup?.log?.gapTime = Self.start },
            "an unchecked start": { $0.cluster.status.backup?.maps[0].checks.recordings = 2 },
        ]
        for (name, change) in obstacles {
            var changed = self
            change(&changed)
            #expect(changed.shown == changed.cluster, "\(name)")
        }
    }

    @Test(
        "After a restart, a log is not called behind because its progress was not written",
        arguments: [(60, "Recording"), (300, "NotBegun"), (900, "LogBehind")])
    mutating func restart(seconds: Int, reason: String) {
        let now = Self.start + .seconds(seconds)
        cluster = pass(.absent, at: now)
        #expect(cluster.status.conditions[.logged]?.reason == reason)
        #expect(pass(.running(nil), at: now + .seconds(110)).status.conditions[.logged]?.reason == "LogBehind")
    }
}
