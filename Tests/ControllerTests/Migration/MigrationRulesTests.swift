import Model
import Testing

@testable import Admission
@testable import Controller
@testable import Plans

/// Which fields of a migration can change, and when.
struct MigrationRulesTests {
    private func document(_ phase: MigrationPhase, frozen: Bool = false, _ change: (inout EtcdMigrationSpec) -> Void)
        -> Value
    {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move", namespace: "default")
        migration.spec.sourceRef = LocalReference(name: "orders")
        migration.spec.destinationRef = LocalReference(name: "events")
        migration.spec.method = .copy
        var selection = MigrationSelection()
        selection.prefix = "/registry/events/"
        migration.spec.selection = [selection]
        migration.spec.cutover.source = .released
        migration.status.phase = phase
        migration.status.frozenRevision = phase == .completed ? 100 : nil
        migration.status.freezeTime = frozen ? Timestamp(secondsSinceEpoch: 1) : nil
        migration.applyDefaults()
        change(&migration.spec)
        return migration.document
    }

    private func problems(
        _ phase: MigrationPhase, frozen: Bool = false, from old: (inout EtcdMigrationSpec) -> Void = { _ in },
        _ new: (inout EtcdMigrationSpec) -> Void
    ) -> [String] {
        RecordRules.problems(
            document(phase, frozen: frozen, new), replacing: document(phase, frozen: frozen, old),
            of: EtcdMigration.kind
        ).map(\.path.description)
    }

    @Test("Source, destination and method cannot change")
    func fixed() {
        #expect(problems(.ready) { $0.sourceRef.name = "other" } == ["spec.sourceRef"])
        #expect(problems(.ready) { $0.selection[0].prefix = "/registry/pods/" } == ["spec.selection"])
        #expect(problems(.ready) { $0.conflictPolicy = .overwrite } == ["spec.conflictPolicy"])
        #expect(problems(.ready) { $0.cutover.approved = true }.isEmpty)
    }

    @Test("A rollback or removal needs a cut-over, and a cancellation is impossible after it")
    func goals() {
        #expect(problems(.ready) { $0.goal = .rolledBack } == ["spec.goal"])
        #expect(problems(.completed) { $0.goal = .rolledBack }.isEmpty)
        #expect(problems(.completed) { $0.goal = .cancelled } == ["spec.goal"])
        #expect(problems(.ready) { $0.cutover.source = .removed } == ["spec.cutover.source"])
        #expect(problems(.completed) { $0.cutover.source = .removed }.isEmpty)
        // The source would accept writes without its keys.
        #expect(
            problems(.completed, from: { $0.cutover.source = .removed }) {
                $0.cutover.source = .removed
                $0.goal = .rolledBack
            } == ["spec.goal"])
        // A cancellation that came too late still allows a rollback.
        #expect(problems(.completed, from: { $0.goal = .cancelled }) { $0.goal = .rolledBack }.isEmpty)
        #expect(problems(.cancelled, from: { $0.goal = .cancelled }) { $0.goal = .migrated } == ["spec.goal"])
    }

    @Test(
        "A rollback is rejected once keys are removed from the source, also if the spec no longer asks for it",
        arguments: [(nil, false, true), (nil, true, false), (7, true, false), (7, false, false)]
            as [(Int64?, Bool, Bool)])
    func removedKeys(count: Int64?, hasBegun: Bool, isAccepted: Bool) throws {
        var old = try EtcdMigration(document: document(.completed) { _ in })
        old.status.removedKeys = count
        if hasBegun {
            old.status.conditions = [Condition(.keysRemoved, .true, reason: "RemovalBegun", message: "")]
        }
        var new = old
        new.spec.goal = .rolledBack
        let problems = RecordRules.problems(ofMigration: new, replacing: old)
        #expect(problems.map(\.path.description) == (isAccepted ? [] : ["spec.goal"]))
    }

    @Test("No key is removed from a source that was lost, but a stored spec stays valid")
    func removalAfterFailover() throws {
        var old = try EtcdMigration(document: document(.completed) { _ in })
        var new = old
        new.spec.cutover.source = .removed
        #expect(RecordRules.problems(ofMigration: new, replacing: old).isEmpty)
        old.status.frozenRevision = nil
        let problems = RecordRules.problems(ofMigration: new, replacing: old)
        #expect(problems.map(\.path.description) == ["spec.cutover.source"])
        #expect(problems.allSatisfy { $0.message.contains("after a failover") })
        old.spec.cutover.source = .removed
        #expect(RecordRules.problems(ofMigration: new, replacing: old).isEmpty)
    }

    @Test(
        "Settings that the destination's record could not have are rejected",
        arguments: [
            ("3.5.16", 3, []), ("9.9", 3, ["spec.destination.version"]), (nil, 4, ["spec.destination.size"]),
            (nil, nil, []),
        ] as [(String?, Int?, [String])])
    func destination(version: String?, size: Int?, expected: [String]) {
        func wish(_ spec: inout EtcdMigrationSpec) {
            var destination = MigrationDestination()
            (destination.version, destination.size) = (version, size)
            spec.destination = destination
        }
        #expect(problems(.preflight) { wish(&$0) } == expected)
        let new = RecordRules.problems(document(.preflight) { wish(&$0) }, replacing: nil, of: EtcdMigration.kind)
        #expect(new.map(\.path.description) == expected)
        // Stored settings stay editable in other fields.
        #expect(
            problems(.ready, from: { wish(&$0) }) { spec in
                wish(&spec)
                spec.cutover.approved = true
            }.isEmpty)
    }

    @Test("The kind of freeze cannot change while the source is frozen")
    func freeze() {
        #expect(
            problems(.cutOver, frozen: true) { $0.cutover.freeze = MigrationFreeze.none } == ["spec.cutover.freeze"])
        #expect(problems(.ready) { $0.cutover.freeze = MigrationFreeze.none }.isEmpty)
    }

    @Test(
        "A rollback is accepted within its window, which the same change may extend",
        arguments: [
            (60, 24, 24, true), (86_400, 24, 24, true), (86_401, 24, 24, false), (86_401, 24, 25, true),
            (60, 24, 0, false),
            (60, 0, 24, true),
        ] as [(Int64, Int64, Int64, Bool)])
    func wayBack(age: Int64, window: Int64, newWindow: Int64, isAccepted: Bool) throws {
        let now = Timestamp(secondsSinceEpoch: 1_000_000)
        func moved(_ hours: Int64, _ goal: MigrationGoal) throws -> EtcdMigration {
            var migration = try EtcdMigration(document: document(.completed) { $0.cutover.source = .released })
            migration.status.completionTime = now - .seconds(age)
            migration.spec.rollbackWindow = .seconds(hours * 3600)
            migration.spec.goal = goal
            return migration
        }
        let problems = RecordRules.problems(
            ofMigration: try moved(newWindow, .rolledBack), replacing: try moved(window, .migrated), at: now)
        #expect(problems.map(\.path.description) == (isAccepted ? [] : ["spec.goal"]))
        #expect(problems.allSatisfy { $0.message.contains("spec.rollbackWindow") })
    }

    @Test("A way back needs its recording, its rollback can be withdrawn, and its record is the controller's")
    func secondMigration() {
        func rejected(
            _ phase: MigrationPhase, from: (inout EtcdMigration) -> Void = { _ in },
            to: (inout EtcdMigrationSpec) -> Void
        ) -> [String] {
            var old = EtcdMigration()
            old.status.phase = phase
            from(&old)
            var new = old
            to(&new.spec)
            return RecordRules.problems(ofMigration: new, replacing: old).map(\.path.description)
        }
        #expect(rejected(.ready) { $0.wayBack = true } == [])
        #expect(rejected(.completed) { $0.wayBack = true } == ["spec.wayBack"])
        #expect(rejected(.completed, from: { $0.status.wayBack = MigrationWayBack() }, to: { $0.wayBack = true }) == [])
        let waiting: (inout EtcdMigration) -> Void = {
            ($0.spec.goal, $0.spec.wayBack, $0.status.wayBack) = (.rolledBack, true, MigrationWayBack())
        }
        #expect(rejected(.completed, from: waiting, to: { $0.goal = .migrated }) == [])
        #expect(rejected(.rolledBack, from: waiting, to: { $0.goal = .migrated }) == ["spec.goal"])
        let second: (inout EtcdMigration) -> Void = { $0.spec.reverses = LocalReference(name: "move") }
        #expect(rejected(.ready, from: second, to: { $0.cutover.approved = true }) == ["spec"])
        #expect(rejected(.ready, from: second, to: { $0.goal = .failedOver }) == [])
        #expect(rejected(.ready) { $0.reverses = LocalReference(name: "move") } == ["spec.reverses"])
        var forged = EtcdMigration()
        second(&forged)
        #expect(RecordRules.problems(ofMigration: forged, replacing: nil).map(\.path.description) == ["spec.reverses"])
    }

    @Test(
        "Moved keys cannot be removed while late writes have left a conflict",
        arguments: [([], []), (["/a"], ["spec.cutover.source"])] as [([String], [String])])
    func removalWithConflicts(conflicts: [String], fields: [String]) {
        var old = EtcdMigration()
        old.spec.cutover.freeze = .alarm
        old.spec.cutover.source = .released
        old.status.phase = .completed
        old.status.frozenRevision = 100
        old.status.proof = MigrationProof()
        old.status.proof?.verdict = .equal
        var removing = old
        removing.spec.cutover.source = .removed
        old.status.lateWrites = MigrationLateWrites()
        old.status.lateWrites?.conflicts = conflicts
        old.status.lateWrites?.conflictCount = Int64(conflicts.count)
        #expect(RecordRules.problems(ofMigration: removing, replacing: old).map(\.path.description) == fields)
    }
}
