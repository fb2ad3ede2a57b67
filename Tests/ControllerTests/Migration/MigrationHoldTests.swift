import ControllerRuntime
import Model
import Store
import Testing

@testable import Controller
@testable import Plans

/// The finalizers on a source's record, and the freezes of migrations.
struct MigrationHoldTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_000_000)

    private func migration(_ name: String, in parts: ControllerParts, frozen: Bool = false) async throws
        -> EtcdMigration
    {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: name)
        migration.spec.sourceRef = LocalReference(name: "orders")
        migration.spec.destinationRef = LocalReference(name: "\(name)-copy")
        migration.spec.cutover.freeze = .alarm
        migration.metadata.finalizers = [EtcdMigration.finalizer]
        migration.applyDefaults()
        migration = try await parts.store.create(migration)
        guard frozen else { return migration }
        return try await write(migration, in: parts) { $0.noteFreeze(at: Self.now) }
    }

    private func write(
        _ migration: EtcdMigration, in parts: ControllerParts, _ change: (inout EtcdMigration) -> Void
    ) async throws -> EtcdMigration {
        var new = migration
        change(&new)
        return try await parts.store.updateStatus(new)
    }

    /// Takes one step with the facts of the store and those of `change`.
    private func step(
        _ migration: inout EtcdMigration, in parts: ControllerParts, _ change: (inout MigrationFacts) -> Void
    ) async throws {
        let reconciler = parts.services.migrationReconciler
        var facts = try await reconciler.reader.facts(of: migration, at: Self.now)
        change(&facts)
        var step = MigrationStep.step(migration, facts, now: Self.now)
        if step.isAskedAgain {
            for effect in step.effects { try await reconciler.perform(effect, for: migration, noting: &facts) }
            facts.done = step.effects
            step = MigrationStep.step(migration, facts, now: Self.now)
        }
        for effect in step.effects { try await reconciler.executor.perform(effect, for: migration) }
        migration = step.record
    }

    private func requireFreezeWanted(_ migration: EtcdMigration, in parts: ControllerParts) async throws {
        let id = MigrationJobID(.freeze, migration.status, isOpen: false)
        let work = parts.services.migrationReconciler.executor.work(id, of: migration, clock: SystemClock())
        try migration.requireFreezeWanted(by: try await work.storedMigration())
    }

    private func finalizers(_ parts: ControllerParts) async throws -> [String]? {
        try await parts.store.find(EtcdCluster.self, named: "orders", in: "default")?.metadata.finalizers
    }

    @Test("The end of one migration keeps the finalizer of another on the same source")
    func twoMigrations() async throws {
        try await ControllerParts.run { parts in
            _ = try await parts.importCluster("orders", at: ["http://127.0.0.1:1"])
            let first = try await migration("first", in: parts, frozen: true)
            var second = try await migration("second", in: parts)
            let reconciler = parts.services.migrationReconciler
            // Twice does no harm.
            for _ in 0..<2 { try await reconciler.executor.perform(.holdSource, for: first) }
            #expect(try await finalizers(parts) == [first.sourceHold])

            try await reconciler.executor.perform(.holdSource, for: second)
            #expect(try await finalizers(parts) == [first.sourceHold, second.sourceHold])
            second.status.phase = .cancelled
            for _ in 0..<2 { _ = try await reconciler.reconcile(&second) }
            #expect(try await finalizers(parts) == [first.sourceHold], "the source could be removed and stay frozen")
            try await reconciler.executor.perform(.releaseSource, for: first)
            #expect(try await finalizers(parts) == [])
        }
    }

    @Test("The shared finalizer of older migrations is removed once no other migration may freeze the source")
    func formerHold() async throws {
        try await ControllerParts.run { parts in
            _ = try await parts.importCluster("orders", at: ["http://127.0.0.1:1"]) {
                $0.metadata.finalizers = [EtcdMigration.finalizer]
            }
            let first = try await migration("first", in: parts, frozen: true)
            let second = try await migration("second", in: parts)
            let executor = parts.services.migrationReconciler.executor
            try await executor.perform(.releaseSource, for: second)
            #expect(try await finalizers(parts) == [EtcdMigration.finalizer])
            // Its own freeze is lifted when it calls this, whatever its record still says.
            try await executor.perform(.releaseSource, for: first)
            #expect(try await finalizers(parts) == [])
        }
    }

    @Test("A source that is being deleted gets no new finalizer, but a late freeze is still stored")
    func leavingSource() async throws {
        try await ControllerParts.run { parts in
            let source = try await parts.importCluster("orders", at: ["http://127.0.0.1:1"]) {
                $0.metadata.finalizers = ["lodestone.dev/test"]
            }
            _ = try await parts.store.delete(RecordID(of: source))
            var migration = try await migration("first", in: parts)
            let (executor, stored) = (parts.services.migrationReconciler.executor, migration)
            await #expect(throws: MigrationFailure.self) {
                try await executor.perform(.holdSource, for: stored)
            }
            try await step(&migration, in: parts) {
                ($0.seesFreeze, $0.freezeLook) = (true, .done(.freeze(isActive: true)))
            }
            #expect(migration.status.freezeTime == Self.now)
            #expect(migration.status.freezeTag == RaisedAlarm.freezeTag(of: migration.metadata.uid).text)
            #expect(try await finalizers(parts) == ["lodestone.dev/test"])
        }
    }

    @Test("A stored freeze is made again only with the finalizer, which a thaw that was not stored has removed")
    func unstoredThaw() {
        var migration = EtcdMigration()
        migration.metadata.finalizers = [EtcdMigration.finalizer]
        migration.status.phase = .cutOver
        migration.spec.method = .snapshot
        migration.noteFreeze(at: Self.now)
        let freeze = MigrationJobID(.freeze, migration.status, isOpen: false)
        #expect(
            MigrationStep.step(migration, MigrationFacts(), now: Self.now).effects.starts(with: [
                .holdSource, .start(freeze),
            ]))
    }

    @Test("A failed attempt lifts the freeze only while its cut-over is recorded")
    func suspendedController() async throws {
        try await ControllerParts.run { parts in
            let frozen = try await migration("first", in: parts, frozen: true)
            let running = try await write(frozen, in: parts) { $0.status.phase = .cutOver }
            try await requireFreezeWanted(running, in: parts)
            // Another controller has completed the cut-over, and the source stays frozen.
            let completed = try await write(running, in: parts) { $0.status.phase = .completed }
            await #expect(throws: MigrationFailure.self) { try await requireFreezeWanted(running, in: parts) }
            await #expect(throws: MigrationFailure.self) { try await requireFreezeWanted(completed, in: parts) }
        }
    }

    @Test(
        "Only the record decides whether the source may be frozen, also after a restart",
        arguments: [
            (MigrationFreeze.alarm, false, "", false), (.alarm, true, "", true),
            (.alarm, true, "6c6f646500000001", true),
            (.none, true, "", false), (.none, true, "6c6f646500000001", true),
        ] as [(MigrationFreeze, Bool, String, Bool)])
    func record(freeze: MigrationFreeze, isNoted: Bool, tag: String, isFrozen: Bool) {
        var migration = EtcdMigration()
        migration.spec.cutover.freeze = freeze
        migration.status.freezeTime = isNoted ? Self.now : nil
        migration.status.freezeTag = tag
        #expect(migration.isSourceFrozen == isFrozen)
        let condition = MigrationConditions.conditions(of: migration).first { $0.type == .sourceFrozen }
        #expect(condition?.status == (isFrozen ? .true : .false))
    }
}
