import Model
import Synchronization
import TestSupport
import Testing

@testable import Store

/// A set of writes is seen and committed as a whole.
@Suite(.timeLimit(.minutes(5)))
struct SetTests {
    private let scratch = ScratchDirectory()

    private func create(_ object: some Resource, _ condition: WriteCondition? = nil) -> ProposedWrite {
        var write = ProposedWrite.create(object.document, as: RecordID(of: object))
        write.condition = condition
        return write
    }

    private func resize(_ stored: Record, labels: [String: String] = [:]) throws -> ProposedWrite {
        var widget = try stored.decoded(as: Widget.self)
        widget.spec.size = 7
        widget.metadata.labels.merge(labels) { $1 }
        return .update(stored, to: widget.document)
    }

    private func add(_ widget: Widget, to store: RecordStore) async throws -> Record {
        try await store.create(widget.document, kind: Widget.kind)
    }

    private func names(_ store: RecordStore, labels: [String: String] = [:]) async throws -> [String] {
        try await store.list(Widget.self, labels: labels).map { "\($0.metadata.name)=\($0.spec.size)" }
    }

    private func atMost(_ limit: Int) -> WriteCondition {
        WriteCondition { (records) throws(StoreError) in
            try records.count(Widget.kind, in: "default") <= limit ? [] : [FieldProblem("spec", .forbidden, "full")]
        }
    }

    @Test("All reads show the state after the set, with the stored status, and only while it is in force")
    func view() async throws {
        let store = try await scratch.open()
        var running = try await store.create(Widget("b", labels: ["tier": "gold"]))
        running.status.phase = "Running"
        try await store.updateStatus(running)
        let (changed, gone) = (try await store.get(running.id), try await add(Widget("c"), to: store))
        _ = try await add(Widget("d", labels: ["tier": "gold"]), to: store)
        var (new, claimed) = (Widget("a", labels: ["tier": "gold"]), Widget("b", size: 7))
        (new.status.phase, new.metadata.uid, claimed.status.phase) = ("Invented", "invented", "Invented")
        let set = ProposedSet([.delete(gone), .update(changed, to: claimed.document), create(new)])
        let before = try await names(store)
        try await set.inForce { () async throws in
            let all = try await store.list(Widget.self)
            #expect(all.map(\.metadata.name) == ["a", "b", "d"] && all.map(\.spec.size) == [1, 7, 1])
            #expect(all.prefix(2).map(\.status.phase) == ["", "Running"])
            #expect(all.prefix(2).map(\.metadata.uid) == ["", running.metadata.uid])
            let gold = try await names(store, labels: ["tier": "gold"])
            let listed = try await store.list(.widgets).records.map(\.id.name)
            let found = try await store.find(Widget.self, named: "c", in: "default")
            let stored = try await ProposedSet.setAside { try await names(store) }
            #expect(gold == ["a=1", "d=1"] && listed == ["a", "b", "d"] && found == nil && stored == before)
        }
        #expect(try await names(store) == before)
        await store.close()
    }

    @Test("Writes in any order are made together; a trial changes nothing", arguments: [false, true])
    func anyOrder(isTrial: Bool) async throws {
        let store = try await scratch.open()
        let (old, changed) = (try await add(Widget("old"), to: store), try await add(Widget("kept"), to: store))
        let writes = [
            create(Widget("new"), atMost(2)), create(Widget("far", namespace: "team")), .delete(old),
            try resize(changed), create(Namespace(name: "team")),
        ]
        guard case .committed(let records) = try await store.commit(writes, isTrial: isTrial) else {
            Issue.record("the set was not committed")
            return
        }
        #expect(records.map(\.id) == writes.map(\.id))
        #expect(try await names(store) == (isTrial ? ["kept=1", "old=1"] : ["kept=7", "new=1", "far=1"]))
        await store.close()
    }

    @Test("Every failing write is reported, and nothing is changed", arguments: [false, true])
    func failures(isTrial: Bool) async throws {
        let store = try await scratch.open()
        let changed = try await add(Widget("kept"), to: store)
        let taken = try await add(Widget("taken"), to: store)
        let team = try await store.create(Namespace(name: "team").document, kind: Namespace.kind)
        let (lost, inside, more) = (Widget("a", namespace: "none"), Widget("b", namespace: "team"), Widget("c"))
        let revision = store.revision
        let writes = [
            .delete(team), create(lost), try resize(changed), create(Widget("taken")), create(inside),
            create(more, atMost(2)),
        ]
        let expected: [Int: StoreError] = [
            1: .notFound(RecordID(Namespace.kind, namespace: "", name: "none")), 3: .alreadyExists(taken.id),
            4: .invalid(inside.id, reason: "it would be deleted with Namespace team"),
            5: .refused(more.id, [FieldProblem("spec", .forbidden, "full")]),
        ]
        #expect(try await store.commit(writes, isTrial: isTrial) == .refused(expected))
        #expect(try await names(store) == ["kept=1", "taken=1"])
        #expect(store.revision == revision)
        await store.close()
    }

    @Test(
        "What the controller has written since the admission is kept; another change is a conflict",
        arguments: [
            ("status", true, true), ("finalizer", true, true), ("other label", true, true),
            ("same label", false, true), ("spec", false, false), ("record", false, false),
        ])
    func meanwhile(change: String, mayUpdate: Bool, mayDelete: Bool) async throws {
        let store = try await scratch.open()
        let admitted = try await add(Widget("a"), to: store)
        var widget = try admitted.decoded(as: Widget.self)
        switch change {
        case "status": widget.status.phase = "Running"
        case "finalizer": widget.metadata.finalizers = ["test/clean"]
        case "other label": widget.metadata.labels = ["seen": "yes"]
        case "same label": widget.metadata.labels = ["tier": "silver"]
        case "spec": widget.spec.note = "by hand"
        default:
            try await store.delete(widget)
            widget = try await store.create(Widget("a"))
        }
        if change == "status" { try await store.updateStatus(widget) } else { try await store.update(widget) }
        func isCommitted(_ outcome: SetOutcome) -> Bool { if case .committed = outcome { true } else { false } }
        let deletion = try await store.commit([.delete(admitted)], isTrial: true)
        let update = try await store.commit([try resize(admitted, labels: ["tier": "gold"])])
        #expect(isCommitted(deletion) == mayDelete && isCommitted(update) == mayUpdate)
        let result = try await store.get(Widget.self, named: "a", in: "default")
        if mayUpdate { (widget.spec.size, widget.metadata.labels["tier"]) = (7, "gold") }
        #expect(result.spec == widget.spec && result.status == widget.status)
        #expect(result.metadata.labels == widget.metadata.labels)
        #expect(result.metadata.finalizers == widget.metadata.finalizers)
        await store.close()
    }

    @Test("A watch gets all changes of a large set, whose conditions share their work")
    func large() async throws {
        let store = try await scratch.open()
        let sums = Mutex(0)
        let condition = WriteCondition { (records) throws(StoreError) in
            let count = try records.once("sum") { () throws(StoreError) -> Int in
                sums.withLock { $0 += 1 }
                return try records.count(Widget.kind, in: "default")
            }
            return count == 2000 ? [] : [FieldProblem("spec", .forbidden, "\(count)")]
        }
        var events = store.watch(.widgets, from: .after(store.revision)).makeAsyncIterator()
        _ = try await store.commit((0..<2000).map { create(Widget("w\($0)"), condition) })
        var seen: [String] = []
        while let event = try await events.nextPresent() { seen.append(event.summary) }
        #expect(seen == (0..<2000).map { "added w\($0)" })
        let computed = sums.withLock { $0 }
        #expect(computed == 1)
        await store.close()
    }

    @Test(
        "A shared log gets a large set in parts, and none of them unless the whole set passes",
        arguments: [(200, 200, [201]), (400, 400, [200, 200, 1]), (400, 399, [])])
    func parts(count: Int, quota: Int, commits: [Int]) async throws {
        let log = MemoryLog()
        let store = try await scratch.open { $0.log = log }
        let old = try await add(Widget("old"), to: store)
        let start = log.commits.count
        // The quota holds only after the deletion, which is in the last part.
        _ = try await store.commit([.delete(old)] + (0..<count).map { create(Widget("w\($0)"), atMost(quota)) })
        let made = log.commits.dropFirst(start)
        #expect(made.map(\.changes.count) == commits)
        #expect(commits.isEmpty || made.last?.changes.last?.name == "old")
        #expect(try await names(store).count == (commits.isEmpty ? 1 : count))
        await store.close()
    }

    @Test("A set that fails after its first part says which writes were made")
    func interruption() async throws {
        let log = MemoryLog()
        let store = try await scratch.open { $0.log = log }
        let start = log.commits.count
        let outage = WriteCondition { _ in
            if log.commits.count > start { log.failure = .unreachable(reason: "no quorum") }
            return []
        }
        let outcome = try await store.commit((0..<400).map { create(Widget("w\($0)"), $0 == 399 ? outage : nil) })
        let error = StoreError.unavailable(path: log.name, reason: "nothing was changed: no quorum")
        #expect(outcome == .interrupted(written: Array(0..<200), error))
        await store.close()
    }
}
