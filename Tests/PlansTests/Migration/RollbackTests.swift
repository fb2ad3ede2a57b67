import Model
import Testing

@testable import Plans

/// A rollback without a way back, step by step.
struct RollbackTests {
    private static let start = Timestamp(secondsSinceEpoch: 1_000_000)
    private static let silence = MigrationFailure(MigrationFailure.clusterUnavailable, "no answer", .again)

    /// A migration whose jobs end at once with the given results.
    private struct Run {
        var migration = EtcdMigration()
        var results: [MigrationJobID.Kind: MigrationJobState] = [
            .lookAtDestination: .done(.destination(.frozen(revision: 400))), .thaw: .done(.thawed),
            .thawDestination: .done(.thawed), .tidy: .done(.ended), .raiseRevision: .done(.raised(402)),
        ]
        var started: [MigrationJobID.Kind] = []
        var hasSource = true
        /// What the pass of a retired cluster has seen there.
        var seen: (freeze: MigrationFreezeState, revision: Int64?) = (.frozen, 400)
        var now = RollbackTests.start
        private var jobs: [MigrationJobID: MigrationJobState] = [:]

        init(_ change: (inout EtcdMigration) -> Void = { _ in }) {
            migration.metadata = ObjectMeta(name: "move")
            migration.metadata.finalizers = [EtcdMigration.finalizer]
            (migration.spec.sourceRef.name, migration.spec.destinationRef.name) = ("a", "b")
            migration.spec.goal = .rolledBack
            migration.spec.acceptedRisks = [.lostWrites]
            migration.applyDefaults()
            (migration.status.phase, migration.status.frozenRevision, migration.status.lagRevisions) = (
                .completed, 100, 0
            )
            migration.status.proof = MigrationProof()
            migration.status.proof?.verdict = .equal
            migration.noteFreeze(at: now)
            change(&migration)
            var keys = MigrationNewerKeys()
            (keys.created, keys.changed, keys.revision) = (300, 1, 400)
            results[.countNewerKeys] = .done(.newerKeys(keys, duration: .zero))
        }

        subscript(type: ConditionType) -> Condition? { migration.status.conditions[type] }

        /// The record of a cluster that has carried out its order, except that it never stops.
        private func cluster(_ name: String) -> EtcdCluster {
            var cluster = EtcdCluster()
            cluster.metadata.name = name
            cluster.metadata.uid = "uid"
            guard let order = RetirementOrder(of: migration, for: cluster) else { return cluster }
            var retirement = ClusterRetirement()
            retirement.migrationUID = migration.metadata.uid
            retirement.state = order.need == .serveMigration ? .returning : .answering
            retirement.freezeState = seen.freeze
            retirement.seenRevision = seen.revision
            retirement.revision = order.revision ?? seen.revision
            cluster.status.retirement = retirement
            return cluster
        }

        mutating func pass(times: Int, each pause: Duration = .zero) {
            for _ in 0..<times {
                let source = hasSource ? cluster("a") : nil
                let destination = cluster("b")
                var facts = MigrationFacts(migration, source: source, destination: destination, jobs: jobs)
                facts.done = [.read(.otherFreeze), .read(.sourceRevision)]
                let step = MigrationStep.step(migration, facts, now: now)
                (migration, now) = (step.record, now + pause)
                for effect in step.effects {
                    if case .forget(let id) = effect { jobs[id] = nil }
                    if case .forgetJobs = effect { jobs = [:] }
                    guard case .start(let id) = effect, let result = results[id.kind] else { continue }
                    jobs[id] = result
                    started.append(id.kind)
                }
            }
        }

        mutating func delete() {
            migration.metadata.deletionTimestamp = now
            for _ in 0..<15 {
                migration.status.leases = nil
                pass(times: 1)
            }
        }
    }

    @Test("The destination is frozen before the source is released, and its newer keys are counted once")
    func order() {
        var run = Run()
        run.seen.revision = 100
        run.pass(times: 1)
        run.seen.revision = 400
        #expect(run.migration.isDestinationFrozen && run.started.isEmpty, "the freeze is stored first")
        #expect(run[.ready]?.reason == "RollingBack")
        run.pass(times: 20, each: .seconds(5))
        #expect(run.started.starts(with: [.lookAtDestination, .thaw, .raiseRevision]))
        #expect(run.migration.status.retiredCluster == "b" && run.migration.status.raiseTo == nil)
        #expect(run.started.count { $0 == .countNewerKeys } == 1)
        #expect(run[.ready]?.status == .true && run[.ready]?.reason == "RolledBack")
        #expect(run[.destinationFrozen]?.status == .true)
        #expect(run[.proven]?.status == .false && run.migration.status.lagRevisions == nil)
        #expect(
            run[.proven]?.message.hasPrefix("300 keys exist only in b, 1 key has a newer value in b (counted at")
                == true)
    }

    @Test("A destination that does not answer delays the rollback only briefly, and is frozen when it returns")
    func silentDestination() {
        var run = Run()
        run.results[.lookAtDestination] = .failed(Self.silence)
        run.pass(times: 10, each: .seconds(1))
        #expect(!run.started.contains(.thaw))
        run.seen = (.unknown, nil)
        run.pass(times: 15, each: .seconds(1))
        #expect(run.migration.status.phase == .rolledBack && run[.destinationFrozen]?.reason == "DestinationSilent")
        #expect(run[.proven]?.status == .unknown)
        run.seen = (.frozen, 400)
        run.pass(times: 4)
        #expect(run[.destinationFrozen]?.status == .true)
    }

    @Test("A rollback waits for a frozen source that does not serve, and leaves the destination to its clients")
    func silentSource() {
        var run = Run()
        run.results[.lookAtDestination] = .done(.destination(.sourceSilent))
        run.pass(times: 10, each: .seconds(60))
        #expect(run.migration.status.phase == .completed && !run.started.contains(.thaw))
        #expect(run[.ready]?.message == "b is not frozen yet, because the source does not serve")
    }

    @Test("These destinations are not frozen", arguments: ["selection", "policy", "v2", "freeze", "earlier", "alone"])
    func spared(cause: String) {
        var run = Run {
            switch cause {
            case "selection": $0.spec.selection = [MigrationSelection()]
            case "policy": $0.spec.conflictPolicy = .keep
            case "v2": $0.spec.method = .v2ToV3
            case "freeze": $0.spec.cutover.freeze = .gateway
            case "earlier": $0.status.phase = .rolledBack
            default: break
            }
        }
        run.hasSource = cause != "alone"
        run.results[.lookAtDestination] = .done(.destination(.writable(revision: 400)))
        for _ in 0..<16 {
            run.pass(times: 1)
            #expect(!run.migration.isDestinationFrozen)
        }
        #expect(run[.ready]?.status == .true && run[.destinationFrozen]?.reason == "NotFrozen")
        #expect(run.migration.status.rollback?.newerKeys?.created == 300)
    }

    @Test(
        "Without acceptance, a rollback is refused with its count, or if that is unknown",
        arguments: [
            (.done(.loss(300)), "would lose 300 writes to b"), (.failed(silence), "an unknown number of writes to b"),
        ] as [(MigrationJobState, String)])
    func refused(count: MigrationJobState, words: String) {
        var run = Run { $0.spec.acceptedRisks = [.noWayBack] }
        run.seen.revision = 100
        run.results[.countLoss] = count
        run.pass(times: 10, each: .seconds(10))
        #expect(Set(run.started) == [.countLoss] && run.migration.status.retiredCluster == "a")
        #expect(run[.ready]?.reason == "RollbackRefused" && run[.ready]?.message.contains(words) == true)
        run.migration.spec.acceptedRisks = [.lostWrites]
        run.pass(times: 12)
        #expect(run.migration.status.phase == .rolledBack)
    }

    @Test("A rollback that loses nothing needs no acceptance, and raises no revision")
    func harmless() {
        var run = Run { $0.spec.acceptedRisks = [] }
        run.seen.revision = 100
        run.results[.countLoss] = .done(.loss(0))
        run.pass(times: 14)
        #expect(run.started.starts(with: [.countLoss, .lookAtDestination, .countLoss, .thaw]))
        #expect(run[.ready]?.reason == "RolledBack" && !run.started.contains(.raiseRevision))
    }

    @Test("A write just before the freeze of the destination undoes the attempt, and the source is never released")
    func overtaken() {
        var run = Run { $0.spec.acceptedRisks = [] }
        run.seen.revision = 100
        run.results[.countLoss] = .done(.loss(0))
        run.pass(times: 3)
        run.results[.countLoss] = .done(.loss(1))
        run.pass(times: 12)
        #expect(run.started == [.countLoss, .lookAtDestination, .countLoss, .thawDestination])
        #expect(run[.ready]?.reason == "RollbackRefused" && run.migration.status.rollback == nil)
        #expect(run.migration.isSourceFrozen && run.migration.status.retiredCluster == "a")
    }

    @Test(
        "A deletion undoes a rollback before its decision, completes it afterwards, and lifts no retired cluster's freeze",
        arguments: [(0, "a"), (3, "a"), (4, "b"), (15, "b")])
    func deletion(passes: Int, retired: String) {
        var run = Run()
        run.seen.revision = 100
        run.pass(times: passes)
        run.delete()
        #expect(run.migration.metadata.finalizers.isEmpty && run.migration.status.retiredCluster == retired)
        #expect(run.started.contains(.thaw) == (retired == "b"))
        #expect(run.started.contains(.thawDestination) == (passes == 3))
    }

    @Test("The freeze of a rollback keeps another migration from cutting over")
    func otherMigration() {
        var (run, other) = (Run(), EtcdMigration())
        other.metadata = ObjectMeta(name: "other")
        (other.metadata.uid, other.spec.sourceRef.name) = ("other", "b")
        run.pass(times: 12)
        #expect(other.otherFreeze(among: [run.migration])?.description.contains("has left b; use a") == true)
    }

    @Test("A source whose freeze is gone is reported before any client writes to it")
    func liftedSource() {
        var run = Run {
            $0.spec.goal = .migrated
            $0.status.sourceRevision = 100
        }
        let looks: [(MigrationFreezeState, ConditionStatus, String, Int64?)] = [
            (.frozen, .true, "Completed", 0), (.unknown, .unknown, "Completed", nil),
            (.notFrozen, .false, "FreezeLifted", nil),
        ]
        for (state, frozen, reason, lag) in looks {
            run.seen = (state, 100)
            run.pass(times: 2)
            #expect(run[.sourceFrozen]?.status == frozen && run[.ready]?.reason == reason)
            #expect(run.migration.status.lagRevisions == lag)
        }
    }
}
