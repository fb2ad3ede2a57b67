import Model
import Testing

@testable import Plans

struct TallyCounterTests {
    private static let name = JournalSubject(namespace: "default", name: "orders")
    private static let hour: Int64 = 3600

    /// Second 0 is a full hour.
    private static func time(_ second: Int64) -> Timestamp { Timestamp(secondsSinceEpoch: 1_800_000_000 + second) }

    private static func cluster(lastBackup: Int64 = 0, _ change: (inout EtcdCluster) -> Void = { _ in }) -> EtcdCluster
    {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.metadata.creationTimestamp = time(0)
        (cluster.spec.backup, cluster.status.backup) = (BackupPolicy(), ClusterBackupStatus())
        cluster.spec.backup?.interval = .seconds(hour)
        cluster.status.phase = .running
        cluster.status.backup?.lastSuccessTime = time(lastBackup)
        change(&cluster)
        return cluster
    }

    private static func sum(_ counter: inout TallyCounter) -> BackupTally {
        counter.takeWrites().reduce(into: BackupTally()) { sum, write in
            if case .tally(let tally, _) = write.entry { sum.add(tally) }
        }
    }

    @Test("Runs are missed by the schedule, once each, also while suspended or without a controller")
    func missed() {
        let cases: [(String, (inout EtcdCluster) -> Void, Int)] = [
            ("interval", { _ in }, 7),
            ("suspended", { $0.spec.backup?.suspend = true }, 7),
            (
                "cron",
                {
                    $0.spec.backup?.interval = nil; $0.spec.backup?.schedule = "*/10 * * * *"
                }, 47
            ),
            ("hibernated", { $0.status.phase = .hibernated }, 0),
            ("no policy", { $0.spec.backup = nil }, 0),
        ]
        for (name, change, expected) in cases {
            let cluster = Self.cluster(lastBackup: 0, change)
            var first = TallyCounter(lastWatched: nil, at: Self.time(0))
            first.observe(cluster, at: Self.time(0))
            first.finish(at: Self.time(3 * Self.hour))
            var second = TallyCounter(lastWatched: Self.time(3 * Self.hour), at: Self.time(6 * Self.hour))
            second.observe(cluster, at: Self.time(6 * Self.hour))
            second.note(PossibleLoss(), of: Self.name, at: Self.time(8 * Self.hour))
            let count = Self.sum(&first).backupsMissed + Self.sum(&second).backupsMissed
            #expect(count == expected, "\(name)")
        }
    }

    @Test("Backups in time, and the time of a hibernation, miss nothing")
    func inTime() {
        var counter = TallyCounter(lastWatched: nil, at: Self.time(0))
        for second in [0, Self.hour + 20, 2 * Self.hour + 40] {
            counter.observe(Self.cluster(lastBackup: second), at: Self.time(second))
        }
        let last = 2 * Self.hour + 40
        counter.observe(Self.cluster(lastBackup: last) { $0.status.phase = .hibernated }, at: Self.time(last + 60))
        counter.observe(Self.cluster(lastBackup: last), at: Self.time(20 * Self.hour))
        counter.finish(at: Self.time(20 * Self.hour + 3000))
        let sum = Self.sum(&counter)
        #expect(sum == BackupTally())
    }

    @Test("Each end of a backup or a trial restore counts once")
    func made() {
        var counter = TallyCounter(lastWatched: nil, at: Self.time(0))
        var drills = ClusterDrillStatus()
        for (second, verdict) in [DrillVerdict.passed, .passed, .unknown, .failed].enumerated() {
            var result = DrillResult()
            (result.verdict, result.completionTime) = (verdict, Self.time(Int64(second)))
            drills.history.insert(result, at: 0)
            for _ in 0..<2 { counter.observe(Self.cluster { $0.status.drill = drills }, at: Self.time(10)) }
        }
        let steps: [(BackupPhase, BackupPhase)] = [(.running, .succeeded), (.lost, .succeeded), (.pending, .failed)]
        for (former, phase) in steps {
            var backup = EtcdBackup()
            (backup.status.phase, backup.status.completionTime) = (phase, Self.time(5))
            counter.observe(backup, after: former)
        }
        let sum = Self.sum(&counter)
        #expect([sum.drillsMade, sum.drillsFailed, sum.backupsMade, sum.backupsFailed] == [1, 1, 1, 1])
    }

    @Test("The worst exposure is the one just before the next backup")
    func exposure() {
        var counter = TallyCounter(lastWatched: nil, at: Self.time(0))
        counter.observe(Self.cluster(), at: Self.time(0))
        for (kept, second): (Int64, Int64) in [(0, 10), (0, 600), (895, 900)] {
            var loss = PossibleLoss(.recent)
            (loss.source, loss.keptUntil) = (.backup, Self.time(kept))
            counter.note(loss, of: Self.name, at: Self.time(second))
        }
        let sum = Self.sum(&counter)
        #expect(sum.worstExposure == .seconds(900) && !sum.wasUnprotected)
    }

    @Test("After a jump of the clock, only the runs of the time that the history keeps are missed")
    func jump() {
        var counter = TallyCounter(lastWatched: nil, at: Self.time(0))
        counter.observe(Self.cluster(), at: Self.time(0))
        counter.finish(at: Self.time(876_000 * Self.hour))
        let sum = Self.sum(&counter)
        #expect(sum.backupsMissed == 90 * 24)
    }
}
