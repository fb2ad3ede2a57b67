import Model
import Testing

@testable import Plans

/// How a cluster is retired, stopped, returned and released.
struct RetirementStageTests {
    private typealias Jobs = [RetirementJob: JobState<Never, RetirementLook>]

    private static let now = Timestamp(secondsSinceEpoch: 1_000_000)
    private static let tag = RaisedAlarm.freezeTag(of: "move").text

    /// What the records say.
    enum Order {
        case answer, stop, serve, released, deleted, annotated, wronglyAnnotated, annotatedTooEarly
    }

    private static func cluster(_ state: RetirementState?, _ change: (inout EtcdCluster) -> Void = { _ in })
        -> EtcdCluster
    {
        let situation = ClusterPlanTests.situation()
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "old", namespace: "default")
        cluster.metadata.finalizers = [EtcdCluster.finalizer]
        cluster.spec = situation.spec
        cluster.status = situation.status
        cluster.status.incarnation = "a"
        cluster.status.clusterID = "9"
        cluster.status.phase = state == .answering || state == .stopped ? .retired : .running
        if let state {
            var retirement = ClusterRetirement()
            retirement.successor = "new"
            retirement.migration = "old-to-new"
            retirement.migrationUID = "move"
            retirement.state = state
            retirement.freezeTag = tag
            retirement.revision = 7
            if retirement.isAtRest {
                retirement.seenRevision = 7
                retirement.freezeState = .frozen
            }
            if state == .answering { retirement.answers = true }
            cluster.status.retirement = retirement
        }
        change(&cluster)
        return cluster
    }

    private static func migrations(_ order: Order) -> [EtcdMigration] {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "old-to-new", namespace: "default")
        migration.metadata.uid = "move"
        migration.spec.sourceRef = LocalReference(name: "old")
        migration.spec.destinationRef = LocalReference(name: "new")
        migration.spec.cutover.freeze = .alarm
        migration.status.phase = .completed
        migration.status.sourceClusterID = "9"
        migration.status.frozenRevision = 7
        migration.status.retiredCluster = order == .released ? "" : "old"
        switch order {
        case .answer:
            migration.status.leases = .init()
            migration.status.leases?.renewedAtSource = 1
        case .serve:
            migration.spec.goal = .rolledBack
            migration.spec.acceptedRisks = [.lostWrites]
        case .stop, .released, .annotatedTooEarly: break
        case .deleted, .annotated, .wronglyAnnotated: return []
        }
        return [migration]
    }

    private static func step(_ record: EtcdCluster, _ order: Order, _ jobs: Jobs = [:]) -> Step<
        EtcdCluster, RetirementStage.Effect
    > {
        var cluster = record
        if [.annotated, .annotatedTooEarly].contains(order) {
            cluster.metadata.annotations[ClusterRetirement.release] = "new"
        }
        if order == .wronglyAnnotated { cluster.metadata.annotations[ClusterRetirement.release] = "true" }
        var facts = RetirementStage.Facts(migrations: migrations(order))
        facts.jobs = jobs
        var pass = ClusterPass(over: cluster, at: now)
        return RetirementStage.step(cluster, facts, in: &pass)
    }

    private static func look(_ state: MigrationFreezeState = .frozen, at revision: Int64? = 7) -> RetirementLook {
        var look = RetirementLook(freezeTag: tag)
        look.freezeState = state
        look.revision = revision
        look.answering = revision == nil ? [] : ["m-0"]
        return look
    }

    private static let transitions: [(RetirementState?, Order, RetirementState?, RetirementJob?)] = [
        (nil, .deleted, nil, nil), (nil, .released, nil, nil), (nil, .stop, .answering, nil),
        (nil, .serve, .returning, nil),
        (.answering, .answer, .answering, .keep), (.answering, .stop, .answering, .lastLook),
        (.answering, .deleted, .answering, .lastLook), (.answering, .serve, .returning, nil),
        (.answering, .released, .releasing, nil), (.answering, .annotated, .releasing, nil),
        (.stopped, .answer, .stopped, nil), (.stopped, .deleted, .stopped, nil),
        (.stopped, .wronglyAnnotated, .stopped, nil), (.stopped, .annotatedTooEarly, .stopped, nil),
        (.stopped, .serve, .returning, nil), (.stopped, .annotated, .releasing, nil),
        (.returning, .serve, .returning, nil), (.returning, .stop, .answering, nil),
        (.returning, .deleted, .answering, nil), (.returning, .released, .releasing, nil),
        (.releasing, .released, .releasing, .lift), (.releasing, .deleted, .releasing, .lift),
    ]

    @Test("The state follows the records, and a job starts only for a stored state", arguments: transitions)
    func states(from: RetirementState?, order: Order, to: RetirementState?, job: RetirementJob?) {
        let step = Self.step(Self.cluster(from), order)
        #expect(step.record.status.retirement?.state == to)
        #expect(step.effects == (job.map { [.start($0, countsReads: false)] } ?? []))
        #expect(step.endsPass == (from != to))
    }

    @Test("No freeze is under way when a migration or a release takes over", arguments: [Order.serve, .released])
    func handOver(order: Order) {
        let cluster = Self.cluster(.answering)
        let step = Self.step(cluster, order, [.keep: .running(nil)])
        #expect(step.record == cluster && step.effects == [.endJobs])
        #expect(!RetirementWish.wantsFreeze(Self.tag, of: cluster, among: Self.migrations(order)))
        #expect(RetirementWish.wantsFreeze(Self.tag, of: cluster, among: []))
        #expect(!RetirementWish.wantsFreeze("6c6f646500000001", of: cluster, among: []))
    }

    @Test("Only a Local cluster stops, and only after its last look")
    func stop() {
        func state(_ jobs: Jobs, _ change: (inout EtcdCluster) -> Void = { _ in }) -> RetirementState? {
            Self.step(Self.cluster(.answering, change), .stop, jobs).record.status.retirement?.state
        }
        let last: Jobs = [.lastLook: .succeeded(Self.look())]
        #expect(state(last) == .stopped)
        #expect(state([.lastLook: .succeeded(Self.look(.unknown, at: nil))]) == .stopped)
        #expect(state([.keep: .succeeded(Self.look())]) == .answering)
        #expect(state([.lastLook: .succeeded(RetirementLook(freezeTag: "other"))]) == .answering)
        #expect(state(last) { $0.spec.paused = true } == .answering)
        let imported = Self.cluster(.answering) { $0.spec.provider = .imported }
        #expect(Self.step(imported, .deleted).effects == [.start(.keep, countsReads: true)])
    }

    @Test(
        "The stop waits for the change log, but not for one that is behind",
        arguments: [(Int64(6), 5, RetirementState.answering), (7, 5, .stopped), (6, 600, .stopped)])
    func log(stored: Int64, seconds: Int, expected: RetirementState) {
        let cluster = Self.cluster(.answering) { cluster in
            cluster.spec.backup = BackupPolicy()
            cluster.spec.backup?.log = ChangeLogPolicy()
            cluster.status.backup = ClusterBackupStatus()
            cluster.status.backup?.log = ChangeLogStatus()
            cluster.status.backup?.log?.revision = stored
            cluster.status.conditions = []
            cluster.status.conditions.set(
                Condition(.ready, .false, reason: "Retired", message: ""), at: Self.now - .seconds(seconds),
                generation: 1)
        }
        let step = Self.step(cluster, .stop, [.lastLook: .succeeded(Self.look())])
        #expect(step.record.status.retirement?.state == expected)
    }

    @Test("A write that was let in is reported once, and silence does not hide it")
    func ownWrites() {
        var look = Self.look(at: 9)
        look.hasFrozen = true
        let first = Self.step(Self.cluster(.answering), .answer, [.keep: .succeeded(look)])
        #expect(first.events.map(\.reason) == ["FreezeRestored", "WritesAfterCutover"] && first.effects == [.endJobs])
        let second = Self.step(first.record, .answer, [.keep: .succeeded(Self.look(.unknown, at: nil))])
        let retirement = second.record.status.retirement
        #expect(second.events.isEmpty && retirement?.hasOwnWrites == true && retirement?.answers == false)
    }

    @Test("After a way back whose migration is deleted, the first revision under the new freeze counts")
    func deletedWayBack() {
        let left = Self.step(Self.cluster(.returning), .deleted).record
        #expect(left.status.retirement?.revision == nil)
        let seen = Self.step(left, .deleted, [.lastLook: .succeeded(Self.look(at: 40))])
        #expect(seen.record.status.retirement?.revision == 40 && seen.events.isEmpty)
    }

    @Test("A stopped cluster returns like a new one, without what was seen of it")
    func awakening() {
        let status = Self.step(Self.cluster(.stopped), .serve).record.status
        #expect(status.phase == .creating && status.conditions[.ready]?.reason == "Creating")
        #expect(status.retirement?.seenRevision == nil && status.retirement?.freezeState == .pending)
    }

    @Test("A release ends only after the freeze is lifted", arguments: [MigrationFreezeState.lifted, .unknown])
    func release(found: MigrationFreezeState) {
        let record = Self.step(Self.cluster(.releasing), .annotated, [.lift: .succeeded(Self.look(found))]).record
        #expect((record.status.retirement == nil) == (found == .lifted))
        #expect(record.metadata.annotations.isEmpty == (found == .lifted))
    }

    @Test("Migrations that cannot be read, and an undeletion under another name, release nothing")
    func noRelease() {
        let cluster = Self.cluster(.stopped)
        var pass = ClusterPass(over: cluster, at: Self.now)
        #expect(RetirementStage.step(cluster, .init(migrations: nil), in: &pass).record == cluster)
        let renamed = Self.cluster(.stopped) { $0.metadata.name = "old-back" }
        #expect(Self.step(renamed, .stop).record == renamed)
    }

    @Test("A destination first finishes its restore")
    func restoring() {
        let cluster = Self.cluster(nil) { $0.spec.restore = ClusterRestore() }
        #expect(Self.step(cluster, .stop).record.status.retirement == nil)
    }

    @Test("Members that a recovery has given up are not started")
    func recovery() {
        func skipsRun(_ cluster: EtcdCluster) -> Bool {
            var pass = ClusterPass(over: cluster, at: Self.now)
            return RetiredStopStage.step(cluster, [], in: &pass).effects.isEmpty && pass.lastSkipped == RunStage.self
        }
        #expect(!skipsRun(Self.cluster(.answering)))
        let recovering = Self.cluster(.answering) { cluster in
            cluster.status.recovery = ClusterRecoveryStatus()
            cluster.status.recovery?.phase = .recovering
        }
        #expect(skipsRun(recovering))
    }

    @Test("Operations name the release, and a restored controller holds the record")
    func refusals() throws {
        var operation = ClusterOperation()
        for isDisarm in [true, false] {
            operation.type = isDisarm ? .disarm : .recover
            let problem = try #require(operation.problem(for: Self.cluster(.answering)))
            #expect(problem.contains("annotate ec old lodestone.dev/release=new"))
        }
        #expect(UnfinishedWork.of(Self.cluster(.returning) { $0.spec.provider = .imported }) == "it was retired")
    }

    @Test(
        "Clients read if a watch is open or the count of reads has grown",
        arguments: [(5.0, 0.0, false), (6, 0, true), (5, 1, true), (0, 0, false)])
    func readers(ranges: Double, streams: Double, expected: Bool) {
        func reads(_ ranges: Double, _ streams: Double) -> ClientReads {
            var reading = MetricReading(ClientReads.selection)
            reading.add(ranges, at: 0)
            reading.add(streams, at: 1)
            return ClientReads(["a": reading])
        }
        #expect(reads(ranges, streams).showsReaders(since: reads(5, 0)) == expected)
    }

    @Test("The storages show a retirement also while the cluster is paused", arguments: [false, true])
    func mark(isPaused: Bool) {
        var cluster: EtcdCluster = Self.cluster(.answering)
        cluster.spec.backup = BackupPolicy()
        cluster.spec.paused = isPaused
        var pass: ClusterPass = ClusterPass(over: cluster, at: Self.now)
        let noted: EtcdCluster = RetirementMarkStage.step(cluster, .absent, in: &pass).record
        let orders: [RetirementMarkStage.Order] = RetirementMarkStage.step(noted, .absent, in: &pass).effects
        #expect(orders.map(\.isRetired) == [true])
    }
}
