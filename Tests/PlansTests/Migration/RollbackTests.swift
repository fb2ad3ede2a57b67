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
            .thawDestination: .done(.thawed), .tidy: .done(.ended),
        ]
        var started: [MigrationJobID.Kind] = []
        var hasSource = true
        var now = RollbackTests.start
        private var jobs: [String: MigrationJobState] = [:]

        init(_ change: (inout EtcdMigration) -> Void = { _ in }) {
            migration.metadata = ObjectMeta(name: "move")
            migration.metadata.finalizers = [EtcdMigration.finalizer]
            (migration.spec.sourceRef.name, migration.spec.destinationRef.name) = ("a", "b")
            migration.spec.goal = .rolledBack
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

        mutating func pass(times: Int, each pause: Duration = .zero) {
            var destination = EtcdCluster()
            destination.metadata.uid = "uid"
            for _ in 0..<times {
                let source = hasSource ? EtcdCluster() : nil
                let facts = MigrationFacts(migration, source: source, destination: destination, jobs: jobs)
                let step = MigrationStep.step(migration, facts, now: now)
                (migration, now) = (step.record, now + pause)
                for effect in step.effects {
                    if case .forget(let name) = effect { jobs[name] = nil }
                    if case .forgetJobs = effect { jobs = [:] }
                    guard case .start(let id) = effect, let result = results[id.kind] else { continue }
                    jobs[id.name] = result
                    started.append(id.kind)
                }
            }
        }

        mutating func delete() {
            migration.metadata.deletionTimestamp = now
            migration.status.leases = nil
            pass(times: 10)
        }
    }

    @Test("The destination is frozen before the source is released, and its newer keys are counted once")
    func order() {
        var run = Run()
        run.pass(times: 1)
        #expect(run.migration.isDestinationFrozen && run.started.isEmpty, "the freeze is stored first")
        #expect(run[.ready]?.reason == "RollingBack")
        run.pass(times: 20, each: .seconds(5))
        #expect(run.started.starts(with: [.lookAtDestination, .thaw]))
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
        run.pass(times: 15, each: .seconds(1))
        #expect(run.migration.status.phase == .rolledBack && run[.destinationFrozen]?.reason == "DestinationSilent")
        #expect(run[.proven]?.status == .unknown)
        run.results[.lookAtDestination] = .done(.destination(.frozen(revision: 400)))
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
        for _ in 0..<12 {
            run.pass(times: 1)
            #expect(!run.migration.isDestinationFrozen)
        }
        #expect(run[.ready]?.status == .true && run[.destinationFrozen]?.reason == "NotFrozen")
        #expect(run.migration.status.rollback?.newerKeys?.created == 300)
    }

    @Test("A freeze that a person has lifted is reported, and not set again")
    func lifted() {
        var run = Run()
        run.pass(times: 12)
        run.results[.lookAtDestination] = .done(.destination(.writable(revision: 400)))
        run.pass(times: 4)
        #expect(run[.destinationFrozen]?.reason == "FreezeLifted" && !run.migration.awaitsDestinationFreeze)
    }

    @Test(
        "The deletion lifts the freeze; it waits for a silent destination only if that is known to be frozen",
        arguments: [(true, true, true), (true, false, false), (false, false, true)])
    func deletion(wasFrozen: Bool, answers: Bool, isDeleted: Bool) {
        var run = Run()
        if !wasFrozen { run.results[.lookAtDestination] = .failed(Self.silence) }
        if !answers { run.results[.thawDestination] = .failed(Self.silence) }
        run.pass(times: 15, each: .seconds(5))
        run.delete()
        #expect(run.started.contains(.thawDestination))
        #expect(run.migration.metadata.finalizers.isEmpty == isDeleted)
    }

    @Test("The freeze of a rollback keeps another migration from cutting over")
    func otherMigration() {
        var (run, other) = (Run(), EtcdMigration())
        other.metadata = ObjectMeta(name: "other")
        (other.metadata.uid, other.spec.sourceRef.name) = ("other", "b")
        run.pass(times: 12)
        #expect(other.otherFreeze(among: [run.migration])?.description.contains("delete em move") == true)
    }

    @Test("A source whose freeze is gone is reported before any client writes to it")
    func liftedSource() {
        var run = Run {
            $0.spec.goal = .migrated
            $0.status.sourceRevision = 100
        }
        let looks: [(MigrationJobState, ConditionStatus, String, Int64?)] = [
            (.done(.late(revision: 100, nil)), .true, "Completed", 0),
            (.failed(Self.silence), .unknown, "Completed", nil),
            (.done(.unfrozen(revision: 100)), .false, "FreezeLifted", nil),
        ]
        for (result, frozen, reason, lag) in looks {
            run.results[.lateWrites] = result
            run.pass(times: 2)
            #expect(run[.sourceFrozen]?.status == frozen && run[.ready]?.reason == reason)
            #expect(run.migration.status.lagRevisions == lag)
        }
    }
}
