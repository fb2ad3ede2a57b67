import Model
import Testing

@testable import Plans

struct BackupCopyStageTests {
    private static let now = BackupPlanTests.start + .seconds(600)
    private var backup = BackupPlanTests.backup(.succeeded, minutes: 0, revision: 10)
    /// Its change log ends at revision 20, and both copies have only the backup.
    private var cluster = EtcdCluster()

    init() {
        var (policy, status, log) = (BackupPlanTests.policy(), ClusterBackupStatus(), ChangeLogStatus())
        policy.storage.path = "/first"
        backup.status.storage = policy.storage
        (log.storage, log.incarnation, log.revision, log.time) = (policy.storage, "a", 20, Self.now)
        for name in ["east", "west"] {
            var (copy, known) = (BackupCopy(), BackupCopyStatus())
            (copy.name, copy.storage.path) = (name, "/\(name)")
            (known.name, known.storage, known.incarnation) = (name, copy.storage, "a")
            (known.lastBackup, known.revision, known.logRevision) = (backup.storedName, 10, 10)
            known.recoverableTo = backup.finishTime
            policy.copies.append(copy)
            status.copies.append(known)
        }
        status.log = log
        (cluster.spec.backup, cluster.status.backup, cluster.status.incarnation) = (policy, status, "a")
    }

    private func step(_ jobs: [CopyJob: JobState<Never, CopyResult>] = [:]) -> Step<EtcdCluster, BackupCopyEffect> {
        var (facts, pass) = (BackupCopyFacts([backup], defaultDirectory: "/"), ClusterPass(over: cluster, at: Self.now))
        facts.jobs = jobs
        return BackupCopyStage.step(cluster, facts, in: &pass)
    }

    @Test(
        "A copy restores only as far as its segments have no gap",
        arguments: [([8...15, 16...20], 20), ([8...12, 16...20], 12), ([], 10)] as [([ClosedRange<Int64>], Int64)])
    func log(segments: [ClosedRange<Int64>], reach: Int64) throws {
        let order = try #require(
            step().effects.compactMap { if case .copyLog(let order) = $0 { order } else { nil } }.first)
        let record = step([.log(copy: "east"): .succeeded(.log(order, segments: segments, isComplete: true))]).record
        let copy = try #require(record.status.backup?.copies.first)
        #expect(copy.revision == reach && copy.logRevision == 20)
        #expect(copy.recoverableTo == (reach == 20 ? Self.now : backup.finishTime))
        #expect((copy.behindTime == nil) == (reach == 20))
    }

    @Test("A job that follows the log counts only while it continues what the copy has", arguments: [10, 9] as [Int64])
    mutating func following(copied: Int64) throws {
        var (facts, pass) = (BackupCopyFacts([backup], defaultDirectory: "/"), ClusterPass(over: cluster, at: Self.now))
        facts.followed["east"] =
            step().effects.compactMap { if case .copyLog(let order) = $0 { order } else { nil } }.first
        facts.jobs = [.log(copy: "east"): .running(nil)]
        cluster.status.backup?.copies[0].logRevision = copied
        let next = BackupCopyStage.step(cluster, facts, in: &pass)
        #expect(next.record.status.backup?.copies[0].revision == (copied == 10 ? 20 : 10))
        #expect(next.effects.contains(.end(.log(copy: "east"))) == (copied == 9))
    }

    @Test("Another place is not known to hold anything, and the jobs of a removed copy end")
    mutating func edited() {
        cluster.spec.backup?.copies.removeLast()
        cluster.spec.backup?.copies[0].storage.path = "/north"
        #expect(cluster.backupCopies.map(\.lastBackup) == [""])
        #expect(step().record.status.backup?.copies.map(\.lastBackup) == [""])
        #expect(step().effects.contains(.end(.round(copy: "west"))))
    }

    @Test(
        "The first storage keeps changes for a copy, but not for ever",
        arguments: [(9, 0, false), (10, 0, true), (9, 3, true)] as [(Int64, Int, Bool)])
    mutating func pruning(copied: Int64, hours: Int, prunes: Bool) throws {
        cluster.status.backup?.copies[0].logRevision = copied
        var step = Step<EtcdCluster, ScheduleEffect>(cluster)
        let facts = RetentionFacts(
            plan: BackupSchedulePlan([backup], incarnation: "a", at: Self.now), retention: BackupRetention(),
            place: try #require(backup.status.storage), prunesLog: true)
        ChangeLogPlan.prune(&step, facts, at: Self.now + .seconds(hours * 3600))
        #expect(step.effects.isEmpty != prunes)
    }

    @Test(
        "Trial restores take turns, and stay with a storage that has failed",
        arguments: [
            ("", .passed, "east"), ("east", .unknown, "west"), ("west", .passed, ""), ("east", .failed, "east"),
            ("", .failed, ""), ("removed", .failed, ""),
        ] as [(String, DrillVerdict, String)])
    mutating func turns(last: String, verdict: DrillVerdict, next: String) {
        var (status, result) = (ClusterDrillStatus(), DrillResult())
        (result.copy, result.verdict, result.completionTime) = (last, verdict, Self.now)
        status.record(result)
        cluster.status.drill = status
        let source = DrillSource.next(of: cluster, among: [backup])
        #expect(source?.copy == next && source?.revision == (next.isEmpty ? 20 : nil))
    }
}
