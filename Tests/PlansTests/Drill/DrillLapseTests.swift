import Model
import Testing

@testable import Plans

struct DrillLapseTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    private static func backup(_ name: String, revision: Int64, keys: Int64) -> EtcdBackup {
        var backup = EtcdBackup()
        backup.metadata.name = name
        backup.status.phase = .succeeded
        backup.status.incarnation = "a"
        backup.status.storage = BackupStorageSpec()
        backup.status.etcdVersion = "3.5.30"
        backup.status.completionTime = now - .seconds(1000 - revision)
        backup.status.revision = revision
        backup.status.keys = keys
        return backup
    }

    /// A cluster with a daily trial restore, which has just passed with the backup "first".
    private static func cluster(at revision: Int64, tested: Int64 = 1, keys: Int64 = 0) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.spec.backup = BackupPolicy()
        cluster.spec.backup?.drill = DrillPolicy()
        cluster.spec.backup?.drill?.interval = .seconds(86400)
        cluster.status.incarnation = "a"
        cluster.status.revision = revision
        var result = DrillResult()
        result.verdict = .passed
        result.backup = "first"
        result.completionTime = now
        result.revision = tested
        result.keys = keys
        cluster.status.drill = ClusterDrillStatus()
        cluster.status.drill?.history = [result]
        return cluster
    }

    private func pass(_ cluster: EtcdCluster, _ backups: [EtcdBackup]) -> EtcdClusterStatus {
        var facts = DrillFacts()
        facts.done = [.readBackups, .takeTurn, .readDrills, .readVersions]
        facts.backups = backups
        facts.hasTurn = true
        facts.installed = ["3.5.30"]
        return DrillStep.step(cluster, facts, now: Self.now).step.record.status
    }

    private let empty = backup("first", revision: 1, keys: 0)

    @Test("A trial restore of an empty cluster counts until a client writes, and runs again when the keys are stored")
    func firstWrites() {
        #expect(pass(Self.cluster(at: 1), [empty]).conditions[.drilled]?.status == .true)
        var cluster = Self.cluster(at: 9)
        #expect(DrillLapses.isPending(in: cluster))
        cluster.status = pass(cluster, [empty])
        #expect(cluster.status.conditions[.drilled]?.status == .unknown && cluster.status.drill?.running == nil)
        #expect(cluster.status.drill?.lastSuccess == nil && !DrillLapses.isPending(in: cluster))
        #expect(pass(cluster, [empty, Self.backup("full", revision: 9, keys: 8)]).drill?.running?.backup == "full")

        var log = ChangeLogStatus()
        log.storage = BackupStorageSpec()
        log.incarnation = "a"
        log.revision = 9
        cluster.status.backup = ClusterBackupStatus()
        cluster.status.backup?.log = log
        #expect(pass(cluster, [empty]).drill?.running?.revision == 9)
    }

    @Test("The first few writes from the change log count only until a backup has keys")
    func firstBackup() {
        let cluster = Self.cluster(at: 80, tested: 3, keys: 2)
        #expect(pass(cluster, [empty]).conditions[.drilled]?.status == .true)
        let status = pass(cluster, [empty, Self.backup("full", revision: 80, keys: 79)])
        #expect(status.conditions[.drilled]?.status == .unknown && status.drill?.running?.backup == "full")
    }

    @Test("A withdrawn backup takes its trial restore with it, also after its record is deleted")
    func withdrawn() {
        var cluster = Self.cluster(at: 9, tested: 9, keys: 8)
        var wrong = Self.backup("first", revision: 9, keys: 8)
        #expect(pass(cluster, [wrong]).conditions[.drilled]?.status == .true)
        wrong.status.conditions = [Condition(.consistent, .false, reason: EtcdBackup.withdrawnReason, message: "")]
        cluster.status = pass(cluster, [wrong])
        let status = pass(cluster, [Self.backup("older", revision: 5, keys: 4)])
        #expect(status.drill?.history.first?.lapse == .withdrawn && status.drill?.running?.backup == "older")
        #expect(status.conditions[.drilled]?.status == .unknown)
    }

    @Test(
        "A cluster whose keys come and go gets ever fewer trial restores",
        arguments: [(1, 0), (2, 10), (4, 40), (10, 2560)])
    func churn(empty: Int, delay: Int) throws {
        let cluster = Self.cluster(at: 9)
        var status = try #require(cluster.status.drill)
        status.history[0].lapse = .empty
        status.history = Array(repeating: status.history[0], count: empty)
        let due = DrillPlan(cluster.spec.backup?.drill, status).due(newest: self.empty, at: Self.now)
        #expect(due == Self.now + .seconds(delay))
    }
}
