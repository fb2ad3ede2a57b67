import Etcd
import KeyRestore
import Testing

/// What an undo sets back.
struct UndoPlannerTests {
    private typealias Keys = SampleKeys

    private static func record(_ plan: KeyWritePlan) -> UndoRecord {
        UndoRecord(of: plan.writes, at: 10, clusterID: "c1", registry: nil)
    }

    private static func undo(_ record: UndoRecord, _ present: [KeyValue], overwrites: Bool = false) -> KeyWritePlan {
        let planner = UndoPlanner(record, overwrites: overwrites)
        var answers = PresentKeys()
        for key in present where planner.neededKeys.contains(key.key) { answers.keys[key.key] = key }
        answers.inhabitants = present.map(\.key).filter(planner.isInhabitant)
        return planner.plan(answers)
    }

    @Test("Only keys whose last write is that of the restore are set back, also if the restore was interrupted")
    func guards() {
        let past = ["a", "b", "c", "d", "e"].map { Keys.key($0, "old") }
        let plan = Keys.plan(past: past, present: [Keys.key("b", "")]) { $0.overwrites = true }
        var record = Self.record(plan)
        var present = ["a", "b", "c"].map { Keys.key($0, "old", revision: 11) } + [Keys.key("d", "old", revision: 12)]
        // c was written again with the same value, and d was deleted and created again.
        (present[1].version, present[2].version, present[2].modRevision) = (2, 2, 12)
        #expect(Self.undo(record, present).summary == ["Delete d", "Change b", "Delete a", "Same e", "ChangedSince c"])
        record.finish([(.written, 11), (.written, 11), (.written, 11), (.written, 11), (.conflict, 0)])
        let undo = Self.undo(record, present + [Keys.key("e", "old")])
        #expect(undo.summary == ["Change b", "Delete a", "ChangedSince d", "ChangedSince c"])
        #expect(undo.writes.map(\.value) == [[], nil])
        #expect(
            Self.undo(record, present, overwrites: true).summary == ["Delete d", "Delete c", "Change b", "Delete a"])
    }

    @Test("A Namespace is deleted last, and only if nothing but Events stays in it")
    func namespaces() {
        let past = [Keys.object("configmaps/shop/c"), Keys.object("namespaces/shop")]
        let record = Self.record(Keys.plan(past: past))
        #expect(Self.undo(record, past + [Keys.object("events/shop/e")]).summary == ["Delete c", "Delete shop"])
        #expect(Self.undo(record, past + [Keys.object("pods/shop/new")]).summary == ["Delete c", "InUse shop"])
        let notes = Self.undo(record, past + [Keys.object("pods/shop/new")]).notes
        #expect(notes.contains { $0.hasPrefix("Namespace shop stays incomplete") && $0.contains("pods/shop/new") })
        #expect(!Self.undo(record, past).notes.contains { $0.contains("incomplete") })
    }

    @Test("A former value whose lease has ended does not return")
    func leases() {
        let plan = Keys.plan(past: [Keys.key("a", "1")], present: [Keys.key("a", "2", lease: 7)]) {
            ($0.overwrites, $0.leases) = (true, .drop)
        }
        #expect(Self.undo(Self.record(plan), [Keys.key("a", "1")], overwrites: true).summary == ["LeaseEnded a"])
    }

    @Test("A record is read as it was stored, and not at all if it is damaged")
    func storage() {
        let past = [Keys.key("a", "1"), Keys.key("b", "1")]
        let record = Self.record(Keys.plan(past: past, present: [Keys.key("a", "")]) { $0.overwrites = true })
        #expect(UndoRecord(bytes: record.bytes) == record)
        #expect(record.bytes.indices.allSatisfy { UndoRecord(bytes: Array(record.bytes[..<$0])) == nil })
    }
}
