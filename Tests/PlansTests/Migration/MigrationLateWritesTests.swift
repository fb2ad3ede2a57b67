import Model
import Testing

@testable import Plans

/// How a completed migration watches its source.
struct MigrationLateWritesTests {
    private func migration(_ change: (inout EtcdMigration) -> Void = { _ in }) -> EtcdMigration {
        var migration = EtcdMigration()
        migration.spec.cutover.freeze = .alarm
        migration.spec.cutover.source = .released
        migration.status.phase = .completed
        migration.status.frozenRevision = 100
        migration.status.proof = MigrationProof()
        migration.status.proof?.verdict = .equal
        change(&migration)
        return migration
    }

    private func next(
        _ migration: EtcdMigration, _ change: (inout MigrationFacts) -> Void = { _ in }
    ) -> MigrationPlan.Decision {
        var facts = MigrationFacts()
        change(&facts)
        return MigrationPlan.next(migration, facts, at: Timestamp(secondsSinceEpoch: 1_000_000))
    }

    private func writes(conflicts: Int64) -> MigrationLateWrites {
        var writes = MigrationLateWrites()
        (writes.revision, writes.conflictCount) = (110, conflicts)
        if conflicts > 0 { writes.conflicts = ["/a"] }
        return writes
    }

    @Test("The source is watched after the cut-over, but not while the replication still writes")
    func watching() {
        #expect(next(migration()) == .aftermath(.findLateWrites))
        #expect(next(migration()) { $0.following = .underway } == .endFormer)
        #expect(next(migration()) { $0.isFormerFollowing = true } == .endFormer)
        #expect(next(migration()) { $0.lateWrites = .underway } == .aftermath(.idle))
        let found = MigrationJobState.done(.late(revision: 110, writes(conflicts: 1)))
        #expect(
            next(migration()) { $0.lateWrites = found }
                == .aftermath(.takeLateWrites(revision: 110, writes(conflicts: 1))))
        // After a failover, the source may be restarted.
        let failedOver = migration {
            $0.status.frozenRevision = nil
            $0.spec.goal = .failedOver
        }
        #expect(next(failedOver) == .aftermath(.findLateWrites))
        #expect(next(migration { $0.status.removedKeys = 5 }) == .rest)
        #expect(next(migration()) { $0.isSourceGone = true } == .rest)
    }

    @Test("The writes to a retired source are copied only if it is not frozen and has some, and never after a failover")
    func retired() {
        func decision(seen: Int64, _ change: (inout EtcdMigration) -> Void = { _ in }) -> MigrationPlan.Decision {
            var retirement = ClusterRetirement()
            retirement.revision = 100
            retirement.seenRevision = seen
            let left = migration {
                $0.spec.sourceRef.name = "a"
                $0.spec.cutover.source = .frozen
                $0.status.retiredCluster = "a"
                change(&$0)
            }
            return next(left) { $0.sourceRetirement = retirement }
        }
        #expect(decision(seen: 101) == .aftermath(.findLateWrites))
        #expect(decision(seen: 100) == .rest)
        #expect(decision(seen: 101) { $0.noteFreeze(at: Timestamp(secondsSinceEpoch: 1)) } == .rest)
        #expect(decision(seen: 101) { $0.status.frozenRevision = nil } == .rest)
    }

    @Test("A removal that the spec no longer asks for ends, and its beginning stays known")
    func endedRemoval() {
        #expect(next(migration()) { $0.removal = .underway } == .aftermath(.endLateWrites))
        #expect(next(migration()) { $0.removal = .done(.removed(7)) } == .aftermath(.removed(7)))
        var removing = migration { $0.spec.cutover.source = .removed }
        removing.metadata.finalizers = [EtcdMigration.finalizer]
        #expect(!removing.status.lacksMovedKeys)
        let step = MigrationStep.step(removing, MigrationFacts(), now: .now)
        #expect(step.record.status.lacksMovedKeys && step.effects.isEmpty)
    }

    @Test("Moved keys are removed only when no conflict is left")
    func removal() {
        let removing = migration { $0.spec.cutover.source = .removed }
        #expect(next(removing) { $0.lateWrites = .underway } == .aftermath(.endLateWrites))
        #expect(next(removing) == .aftermath(.remove))
        let found = MigrationJobState.done(.late(revision: 110, writes(conflicts: 1)))
        #expect(
            next(removing) { $0.removal = found } == .aftermath(.takeLateWrites(revision: 110, writes(conflicts: 1))))
        #expect(next(removing) { $0.removal = .done(.removed(7)) } == .aftermath(.removed(7)))
        let accepted = migration {
            $0.spec.cutover.source = .removed
            $0.status.proof?.verdict = .different
        }
        #expect(next(accepted) == .aftermath(.findLateWrites), "nothing is removed, so late writes are still copied")
    }

    @Test("Changes of a source that should not change are reported")
    func conditions() throws {
        func condition(_ type: ConditionType, _ migration: EtcdMigration) throws -> Condition {
            try #require(MigrationConditions.conditions(of: migration).first { $0.type == type })
        }
        let conflict = migration { $0.status.lateWrites = writes(conflicts: 3) }
        #expect(try condition(.synced, conflict).reason == "LateWritesConflict")
        let disarmed = migration {
            $0.noteFreeze(at: Timestamp(secondsSinceEpoch: 1))
            $0.status.sourceRevision = 101
        }
        #expect(try condition(.sourceFrozen, disarmed).reason == "WritesAfterCutover")
        let back = migration {
            $0.spec.goal = .failedOver
            $0.status.frozenRevision = nil
        }
        #expect(try condition(.sourceFrozen, back).reason == "NotFrozen")
        var changed = back
        changed.status.lateWrites = writes(conflicts: 0)
        #expect(try condition(.sourceFrozen, changed).reason == "WritesAfterCutover")
        changed.noteFreeze(at: Timestamp(secondsSinceEpoch: 1))
        #expect(try condition(.sourceFrozen, changed).status == .true)
        #expect(try condition(.synced, changed).reason == "WritesAfterCutover")
    }
}
