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
        #expect(next(migration()) == .findLateWrites)
        #expect(next(migration()) { $0.following = .underway } == .endFormer)
        #expect(next(migration()) { $0.isFormerFollowing = true } == .endFormer)
        #expect(next(migration()) { $0.lateWrites = .underway } == .idle)
        let found = MigrationJobState.done(.late(revision: 110, writes(conflicts: 1)))
        #expect(
            next(migration()) { $0.lateWrites = found } == .takeLateWrites(revision: 110, writes(conflicts: 1)))
        // After a failover, the source may be restarted.
        let failedOver = migration {
            $0.status.frozenRevision = nil
            $0.spec.goal = .failedOver
        }
        #expect(next(failedOver) == .findLateWrites)
        #expect(next(migration { $0.status.removedKeys = 5 }) == .rest)
        #expect(next(migration()) { $0.isSourceGone = true } == .rest)
    }

    @Test("A source that answers again after a failover is frozen, and Released does not lift the freeze")
    func returned() {
        func lost(_ change: (inout EtcdMigration) -> Void = { _ in }) -> EtcdMigration {
            migration {
                // A manifest that is applied again has reset the goal.
                $0.status.frozenRevision = nil
                change(&$0)
            }
        }
        #expect(next(lost()) { $0.lateWrites = .done(.ended) } == .rest)
        #expect(next(lost()) { $0.lateWrites = .done(.freeze(isActive: false)) } == .freezeReturned)
        let frozen = lost { $0.noteFreeze(at: Timestamp(secondsSinceEpoch: 1)) }
        #expect(next(frozen) == .freezeSource)
        #expect(next(frozen) { $0.freeze = .underway } == .idle)
        #expect(next(frozen) { $0.freeze = .done(.frozen(120)) } == .takeLateWrites(revision: 120, nil))
        // It is not frozen, and the record must not say so.
        let refusal = MigrationJobState.failed(MigrationFailure("Unsupported", "it requires users", .over))
        #expect(next(frozen) { $0.freeze = refusal } == .thaw)
        #expect(next(frozen) { $0.isSourceLeaving = true } == .thaw)

        var decided = frozen
        decided.spec.goal = .rolledBack
        decided.status.rollback = MigrationRollback()
        #expect(next(decided) == .thaw)
        var part = frozen
        part.spec.selection = [MigrationSelection()]
        #expect(next(part) == .thaw, "its other keys are in use")
    }

    @Test("A returned source is not frozen if its other keys are in use, or if it has been in use for long")
    func inUse() {
        func mayFreeze(_ change: (inout EtcdMigration) -> Void) -> Bool {
            migration {
                $0.status.freezeTag = $0.freezeTag.text
                change(&$0)
            }.mayFreezeReturned
        }
        #expect(mayFreeze { _ in })
        #expect(!mayFreeze { $0.status.freezeTag = "" }, "an earlier version left it to its clients")
        #expect(!mayFreeze { $0.spec.selection = [MigrationSelection()] })
        #expect(!mayFreeze { $0.spec.cutover.freeze = MigrationFreeze.none })
        #expect(!mayFreeze { $0.status.lateWrites = writes(conflicts: 0) })
    }

    @Test("A removal that the spec no longer asks for ends, and its beginning stays known")
    func endedRemoval() {
        #expect(next(migration()) { $0.removal = .underway } == .endLateWrites)
        #expect(next(migration()) { $0.removal = .done(.removed(7)) } == .removed(7))
        var removing = migration { $0.spec.cutover.source = .removed }
        removing.metadata.finalizers = [EtcdMigration.finalizer]
        #expect(!removing.status.lacksMovedKeys)
        let step = MigrationStep.step(removing, MigrationFacts(), now: .now)
        #expect(step.record.status.lacksMovedKeys && step.effects.isEmpty)
    }

    @Test("Moved keys are removed only when no conflict is left")
    func removal() {
        let removing = migration { $0.spec.cutover.source = .removed }
        #expect(next(removing) { $0.lateWrites = .underway } == .endLateWrites)
        #expect(next(removing) == .remove)
        let found = MigrationJobState.done(.late(revision: 110, writes(conflicts: 1)))
        #expect(next(removing) { $0.removal = found } == .takeLateWrites(revision: 110, writes(conflicts: 1)))
        #expect(next(removing) { $0.removal = .done(.removed(7)) } == .removed(7))
        let accepted = migration {
            $0.spec.cutover.source = .removed
            $0.status.proof?.verdict = .different
        }
        #expect(next(accepted) == .findLateWrites, "nothing is removed, so late writes are still copied")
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
