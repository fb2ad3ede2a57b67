import Model
import TestSupport
import Testing

@testable import Store

/// The journal in a store: what it survives, and what it leaves alone.
@Suite(.timeLimit(.minutes(5)))
struct JournalStoreTests {
    private typealias Case = JournalCase

    private let scratch = (ScratchDirectory(), ScratchDirectory())
    private let clock = Moment()
    private let orders = JournalCase.orders

    /// Describes each written record as a change of the subject with its name.
    private let note = JournalNote { written, now in
        written.map { record in
            let action: RecordedChange.Action =
                record.before == nil ? .created : record.after == nil ? .deleted : .changed
            let change = RecordedChange(action, kind: record.id.kind.name, name: record.id.name, by: "ann", at: now)
            return JournalWrite(JournalSubject(namespace: record.id.namespace, name: record.id.name), .change(change))
        }
    }

    private func writes(_ entries: [JournalWrite.Entry]) -> [JournalWrite] { entries.map { JournalWrite(orders, $0) } }

    private func cluster(in namespace: String = "default", labels: [String: String] = [:]) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: namespace)
        cluster.metadata.labels = labels
        cluster.spec.version = "3.4.23"
        return cluster
    }

    private func openPair(on log: MemoryLog) async throws -> (RecordStore, RecordStore) {
        let first = try await scratch.0.open({ $0.log = log }, now: { clock.now })
        let key = try scratch.0.path + "/keys/records.key"
        return (first, try await scratch.1.open({ ($0.log, $0.keyFile) = (log, key) }, now: { clock.now }))
    }

    @Test("History survives a restart and a copy, is written once, and is no record")
    func survival() async throws {
        var store = try await scratch.0.open(now: { clock.now })
        let before = try await store.figures()
        let (open, span) = (Case.incident(50, nil, .critical), TimeSpan(Case.at(0), Case.at(60)))
        let all =
            writes([
                .incident(Case.incident(10, nil)), .incident(Case.incident(10, 20)), .incident(open),
                .change(Case.change(30)), .tally(Case.backup(), at: Case.at(40)),
            ]) + [JournalWrite(.controller, .watched(span))]
        for _ in 0..<2 { try await store.record(all) }
        let after = try await store.figures()
        #expect(after.revision == before.revision && after.records == before.records)
        #expect(after.writes.writes == before.writes.writes && after.writes.commits == before.writes.commits)
        _ = try StoreCopy.write(store, to: try scratch.1.path + "/store.db")
        await store.close()
        for directory in [scratch.0, scratch.1] {
            store = try await directory.open()
            let excerpt = try await store.journals(during: Case.always)
            let journal = try #require(excerpt.journals.last)
            #expect(journal.incidents == [Case.incident(10, 20), open] && journal.changes == [Case.change(30)])
            #expect(journal.tally == Case.backup() && journal.completeSince == nil && excerpt.watched == [span])
            #expect(try await store.openIncidents() == [orders: [open]])
            #expect(try await store.lastWatched() == span.end)
            let later = try await store.journal(during: TimeSpan(Case.at(45), Case.at(55)), of: orders)
            #expect(later.incidents == [open] && later.changes.isEmpty && later.tally == BackupTally())
            await store.close()
        }
    }

    @Test("History outlives its cluster and namespace, continues under the same name, and expires")
    func deletion() async throws {
        let store = try await scratch.0.open(now: { clock.now })
        let subject = JournalSubject(namespace: "shop", name: "orders")
        try await store.create(Namespace(name: "shop"))
        try await JournalNote.$current.withValue(note) {
            _ = try await store.create(cluster(in: "shop").document, kind: EtcdCluster.kind, isTrial: true)
            try await store.create(cluster(in: "shop"))
            try await store.record([JournalWrite(subject, .incident(Case.incident(0, nil)))])
            clock.advance(by: .seconds(5))
            try await store.delete(RecordID(Namespace.kind, namespace: "", name: "shop"))
        }
        // The recorder has not heard of the deletion yet.
        try await store.record([JournalWrite(subject, .incident(Case.incident(0, nil)))])
        let gone = try await store.journal(during: Case.always, of: subject)
        #expect(gone.removalTime == clock.now && gone.incidents.map(\.end) == [clock.now])
        #expect(try await store.openIncidents().isEmpty)

        clock.advance(by: .seconds(5))
        try await store.create(Namespace(name: "shop"))
        let second = try await JournalNote.$current.withValue(note) {
            try await store.create(cluster(in: "shop", labels: ["tier": "gold"]))
        }
        let found = try await store.journals(during: Case.always, namespace: "shop") { $1["tier"] == "gold" }.journals
        #expect(found.map(\.uid) == [second.metadata.uid] && found.first?.removalTime == nil)
        #expect(found.first?.changes.map(\.action) == [.created, .deleted, .created])

        try await store.delete(RecordID(of: second))
        clock.advance(by: JournalExcerpt.retention)
        try await store.tidyJournal()
        #expect(try await store.journal(during: Case.always, of: subject).changes.count == 3)
        clock.advance(by: .seconds(7 * 86400))
        try await store.tidyJournal()
        #expect(try await store.journals(during: Case.always).journals.isEmpty)
        await store.close()
    }

    @Test("A limit keeps open and grave incidents, and says from when all is there", arguments: [true, false])
    func limits(isOfAll: Bool) async throws {
        let limits = isOfAll ? JournalLimits(total: 6000) : JournalLimits(subject: 6000)
        let store = try await scratch.0.open({ $0.journalLimits = limits }, now: { clock.now })
        let kept = [Case.incident(0, nil, .info), Case.incident(1, 2, .critical)]
        let changes = (0..<200).map { Case.change(10 + $0, path: "spec.field\($0)") }
        try await store.record(writes(kept.map { .incident($0) } + changes.map { .change($0) }))
        if isOfAll { try await store.tidyJournal() }
        let journal = try await store.journal(during: Case.always, of: orders)
        let since = try #require(journal.completeSince)
        #expect(journal.incidents == kept && (20..<150).contains(journal.changes.count))
        #expect(journal.changes == changes.filter { $0.time >= since })
        await store.close()
    }

    @Test("Damaged pages block no write, and their time is not complete")
    func damage() async throws {
        let store = try await scratch.0.open(now: { clock.now })
        var record = try await store.create(cluster())
        let watched = JournalWrite(.controller, .watched(TimeSpan(Case.at(0), Case.at(60))))
        try await store.record(writes([.change(Case.change(0)), .tally(Case.backup(), at: Case.at(0))]) + [watched])
        try SQLiteConnection(path: store.options.path, mode: .write)
            .run("UPDATE records SET document = x'01ff' WHERE kind = ?1", [.text(JournalPages.kind)])
        record.metadata.labels = ["tier": "gold"]
        _ = try await JournalNote.$current.withValue(note) { try await store.update(record) }
        let excerpt = try await store.journals(during: Case.always, namespace: "default")
        #expect(excerpt.watched.isEmpty && excerpt.journals.map(\.completeSince) == [clock.now])
        #expect(excerpt.journals.first?.changes.map(\.user) == ["ann"])
        await store.close()
    }

    @Test("All controllers have the history, a change is in the commit of its record, and only the leader records")
    func sharing() async throws {
        let log = MemoryLog()
        let (first, second) = try await openPair(on: log)
        var events = second.watch(.widgets, from: .after(second.revision)).makeAsyncIterator()
        log.term = 2
        try await first.acting(in: 2).record(writes([.incident(Case.incident(0, nil))]))
        await #expect(throws: StoreError.self) {
            try await first.acting(in: 1).record(writes([.change(Case.change(0))]))
        }
        let start = log.commits.count
        _ = try await JournalNote.$current.withValue(note) { try await second.create(Widget("orders")) }
        #expect(log.commits.dropFirst(start).map { Set($0.changes.map(\.kind)).count } == [2])
        #expect(try await events.nextPresent()?.summary == "added orders")

        // A controller that has missed commits reads all pages again, and loses those that are gone.
        log.isPaused = true
        try await second.record(writes([.incident(Case.incident(0, 9))]))
        log.compact()
        log.isPaused = false
        try await first.reach(second.revision)
        for store in [first, second] {
            let journal = try await store.journal(during: Case.always, of: orders)
            #expect(journal.incidents == [Case.incident(0, 9)] && journal.changes.map(\.user) == ["ann"])
            await store.close()
        }
    }

    @Test("Each part of a large set has its changes, and a write that is too large with them is still made")
    func largeWrites() async throws {
        let log = MemoryLog()
        let store = try await scratch.0.open({ $0.log = log }, now: { clock.now })
        try await store.create(Namespace(name: "shop"))
        let widgets = (0..<200).map { Widget("w\($0)", namespace: "shop") }
        let start = log.commits.count
        try await JournalNote.$current.withValue(note) {
            _ = try await store.commit(widgets.map { .create($0.document, as: $0.id) })
            // A record, the head of its subject, and the page with the change.
            #expect(log.commits.dropFirst(start).map(\.changes.count) == [300, 300])
            clock.advance(by: .seconds(1))
            try await store.delete(RecordID(Namespace.kind, namespace: "", name: "shop"))
        }
        let journals = try await store.journals(during: Case.always, namespace: "shop").journals
        #expect(journals.map { $0.changes.map(\.action) } == Array(repeating: [.created, .deleted], count: 200))
        await store.close()
    }

    @Test("A clock that is ahead removes nothing within a day, and its times do not count afterwards")
    func wrongClock() async throws {
        let store = try await scratch.0.open(now: { clock.now })
        func watch(for seconds: Int) async throws {
            let start = clock.now
            clock.advance(by: .seconds(seconds))
            try await store.record([JournalWrite(.controller, .watched(TimeSpan(start, clock.now)))])
        }
        try await store.record(writes([.change(Case.change(0))]))
        try await watch(for: 60)
        let last = clock.now
        clock.advance(by: .seconds(200 * 86400))
        try await watch(for: 60)
        try await store.tidyJournal()
        #expect(try await store.journal(during: Case.always, of: orders).changes.count == 1)
        clock.advance(by: .seconds(-200 * 86400))
        #expect(try await store.lastWatched() == last)
        clock.advance(by: .seconds(200 * 86400))
        try await watch(for: 86400)
        try await store.tidyJournal()
        #expect(try await store.journal(during: Case.always, of: orders).changes.isEmpty)
        await store.close()
    }

    @Test("The cluster of a trial restore leaves nothing behind")
    func drill() async throws {
        let store = try await scratch.0.open(now: { clock.now })
        let copy = try await store.create(cluster(labels: [EtcdCluster.drillKey: "true"]))
        try await store.delete(RecordID(of: copy))
        try await store.tidyJournal()
        #expect(try await store.journals(during: Case.always).journals.isEmpty)
        await store.close()
    }
}
