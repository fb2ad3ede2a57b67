import Model
import Testing

@testable import Store

@Suite(.timeLimit(.minutes(10)))
struct RecordCacheTests {
    private let scratch = ScratchDirectory()

    private func record(_ name: String, _ revision: Int64) -> Record {
        Record(id: Widget(name).id, revision: revision, document: ["revision": .integer(revision)])
    }

    private func revision(_ cache: RecordCache, _ name: String) -> Int64? {
        switch cache.lookup(Widget(name).id).entry {
        case .present(let record): record.revision
        case .absent: 0
        case nil: nil
        }
    }

    @Test("A record that has dropped its document still has the same content")
    func dropped() {
        let old = record("a", 7)
        old.content.dropDocument()
        #expect(old.document == ["revision": 7] && old.json == Array(#"{"revision":7}"#.utf8))
    }

    @Test("Cached entries follow every commit, and only requested records are cached")
    func follows() {
        let cache = RecordCache()
        let moment = cache.lookup(Widget("a").id).moment
        cache.keep(.present(record("a", 1)), of: Widget("a").id, ifStillAt: moment)
        cache.keep(.absent, of: Widget("b").id, ifStillAt: moment)
        #expect(revision(cache, "a") == 1)
        #expect(revision(cache, "b") == 0)
        cache.apply([
            Change(kind: .modified, record: record("a", 2), previous: record("a", 1)),
            Change(kind: .added, record: record("b", 3), previous: nil),
            Change(kind: .added, record: record("c", 4), previous: nil),
        ])
        #expect(revision(cache, "a") == 2)
        #expect(revision(cache, "b") == 3)
        #expect(revision(cache, "c") == nil)
        cache.apply([Change(kind: .deleted, record: record("a", 5), previous: record("a", 2))])
        #expect(revision(cache, "a") == 0)
    }

    @Test("An entry read before a commit is not cached after it")
    func late() {
        let cache = RecordCache()
        let moment = cache.lookup(Widget("a").id).moment
        cache.apply([Change(kind: .modified, record: record("a", 2), previous: record("a", 1))])
        cache.keep(.present(record("a", 1)), of: Widget("a").id, ifStillAt: moment)
        #expect(revision(cache, "a") == nil)
    }

    @Test("An empty list is remembered until a record with its label appears")
    func vacancy() async throws {
        let store = try await scratch.open()
        func names(_ labels: [String: String]) async throws -> [String] {
            try await store.list(Widget.self, in: "default", labels: labels).map { $0.metadata.name }
        }
        var other = Widget("other", labels: ["of": "b"])
        for labels in [[:], ["of": "a"], ["of": "a", "size": "1"]] { #expect(try await names(labels) == []) }
        try await store.create(other)
        #expect(try await names([:]) == ["other"])
        #expect(try await names(["of": "a"]) == [])
        let own = try await store.create(Widget("own", labels: ["of": "a", "size": "1"]))
        #expect(try await names(["of": "a"]) == ["own"])
        #expect(try await names(["of": "a", "size": "1"]) == ["own"])
        try await store.delete(own)
        #expect(try await names(["of": "a"]) == [])
        // A label that a record gets later counts too.
        other = try await store.get(Widget.self, named: "other", in: "default")
        other.metadata.labels["of"] = "a"
        try await store.update(other)
        #expect(try await names(["of": "a"]) == ["other"])
    }

    @Test("After a change of unknown records, no list is taken for empty")
    func resetVacancy() {
        let cache = RecordCache()
        let selection = RecordCache.Selection(kind: Widget.kind.tableName, namespace: nil, label: nil)
        let moment = cache.lookup(selection).moment
        cache.keep([], of: selection, ifStillAt: moment)
        #expect(cache.lookup(selection).records == [])
        cache.reset()
        cache.keep([], of: selection, ifStillAt: moment)
        #expect(cache.lookup(selection).records == nil)
    }

    @Test("A remembered list follows changes, labels and deletions of its records")
    func lists() async throws {
        let store = try await scratch.open()
        func listed() async throws -> [Widget] { try await store.list(Widget.self, labels: ["of": "a"]) }
        var second = try await store.create(Widget("b", labels: ["of": "a"]))
        #expect(try await listed() == [second])
        let first = try await store.create(Widget("a", labels: ["of": "a"]))
        #expect(try await listed() == [first, second])
        second.spec.size += 1
        second = try await store.update(second)
        #expect(try await listed() == [first, second])
        second.metadata.labels = [:]
        try await store.update(second)
        #expect(try await listed() == [first])
        try await store.delete(first)
        #expect(try await listed() == [])
    }

    @Test("A remembered list takes the last state of new records in its order, without the file")
    func growingList() {
        let cache = RecordCache()
        let selection = RecordCache.Selection(kind: Widget.kind.tableName, namespace: nil, label: nil)
        cache.keep([record("b", 1), record("d", 2)], of: selection, ifStillAt: cache.lookup(selection).moment)
        cache.apply([
            Change(kind: .added, record: record("c", 3), previous: nil),
            Change(kind: .added, record: record("a", 4), previous: nil),
            Change(kind: .added, record: record("e", 5), previous: nil),
            Change(kind: .modified, record: record("c", 6), previous: record("c", 3)),
            Change(kind: .deleted, record: record("e", 7), previous: record("e", 5)),
            Change(kind: .deleted, record: record("b", 8), previous: record("b", 1)),
        ])
        #expect(cache.lookup(selection).records == [record("a", 4), record("c", 6), record("d", 2)])
        #expect(revision(cache, "e") == nil)
    }

    @Test("A list that was read before a record joined it is not remembered")
    func lateList() {
        let cache = RecordCache()
        let selection = RecordCache.Selection(kind: Widget.kind.tableName, namespace: nil, label: nil)
        let moment = cache.lookup(selection).moment
        cache.apply([Change(kind: .added, record: record("b", 2), previous: nil)])
        cache.keep([record("a", 1)], of: selection, ifStillAt: moment)
        #expect(cache.lookup(selection).records == nil)
    }

    @Test("A full cache is emptied, and a closed one stores nothing")
    func bounds() {
        let cache = RecordCache(capacity: 2)
        let moment = cache.lookup(Widget("a").id).moment
        for name in ["a", "b", "c"] {
            cache.keep(.present(record(name, 1)), of: Widget(name).id, ifStillAt: moment)
        }
        #expect(revision(cache, "a") == nil)
        #expect(revision(cache, "c") == 1)
        cache.close()
        cache.keep(.present(record("c", 1)), of: Widget("c").id, ifStillAt: moment)
        #expect(revision(cache, "c") == nil)
    }

    @Test("A read after a write returns the written state, whether the record was cached or not")
    func readYourWrites() async throws {
        let store = try await scratch.open()
        let id = Widget("a").id
        await #expect(throws: StoreError.notFound(id)) { try await store.get(id) }
        await #expect(throws: StoreError.notFound(id)) { try await store.get(id) }
        var widget = try await store.create(Widget("a"))
        for size in 1..<20 {
            widget.spec.size = Int64(size)
            widget = try await store.update(widget)
            #expect(try await store.get(Widget.self, named: "a", in: "default") == widget)
        }
        try await store.delete(id)
        await #expect(throws: StoreError.notFound(id)) { try await store.get(id) }
        await store.close()
        await #expect(throws: StoreError.self) { try await store.get(id) }
    }

    @Test("While records are created, changed and deleted, no reader gets an older state than before")
    func noWayBack() async throws {
        let store = try await scratch.open()
        let names = (0..<8).map { "w\($0)" }
        for name in names { try await store.create(Widget(name)) }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for name in names {
                group.addTask {
                    for round in 0..<60 {
                        var widget = try await store.get(Widget.self, named: name, in: "default")
                        widget.spec.size += 1
                        widget = try await store.update(widget)
                        if round % 7 == 6 {
                            try await store.delete(widget)
                            try await store.create(Widget(name))
                        }
                    }
                }
            }
            for _ in 0..<4 {
                group.addTask {
                    var newest: [String: Int64] = [:]
                    for index in 0..<4_000 {
                        let name = names[index % names.count]
                        do {
                            let record = try await store.get(Widget(name).id)
                            #expect(record.revision >= newest[name, default: 0])
                            newest[name] = record.revision
                        } catch StoreError.notFound {
                            // The record was deleted and not created again yet.
                            continue
                        }
                    }
                }
            }
            try await group.waitForAll()
        }
    }
}
