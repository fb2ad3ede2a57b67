import Model
import Testing

@testable import Store

@Suite(.timeLimit(.minutes(10)))
struct FreshStateTests {
    private let scratch = ScratchDirectory()

    private func seen(_ store: RecordStore, _ name: String = "a") async throws -> Int64 {
        try await store.get(Widget.self, named: name, in: "default").status.seen
    }

    /// Shows a value of `seen` without writing it.
    private func show(_ seen: Int64, of name: String = "a", in store: RecordStore) async throws -> Bool {
        let base = try await store.get(Widget(name).id)
        var widget: Widget = try base.decoded(as: Widget.self)
        widget.status.seen = seen
        return store.refresh(widget, since: base, limit: .seconds(600))
    }

    @Test("All readers get a fresh status, under the same revision, and watches get no event")
    func shown() async throws {
        let store = try await scratch.open()
        let widget = try await store.create(Widget("a", labels: ["tier": "gold"]))
        try await store.create(Widget("b"))
        let revision = store.revision
        #expect(try await show(7, in: store))
        #expect(try await seen(store) == 7)
        #expect(try await store.get(widget.id).revision == widget.revision)
        #expect(store.revision == revision)
        let listed = try await store.list(Widget.self)
        #expect(listed.map(\.status.seen) == [7, 0])
        #expect(listed[0].metadata.resourceVersion == widget.metadata.resourceVersion)
        #expect(try await store.list(Widget.self, labels: ["tier": "gold"]).map(\.status.seen) == [7])
        var events: [String] = []
        for try await event in store.watch(.widgets, from: .present) {
            if case .added(let record) = event {
                events.append("\(record.id.name) \(try record.decoded(as: Widget.self).status.seen)")
            }
            if case .complete = event { break }
        }
        #expect(events == ["a 7", "b 0"])
        var later = store.watch(.widgets, from: .after(revision)).makeAsyncIterator()
        #expect(try await show(8, in: store))
        try await store.create(Widget("c"))
        #expect(try await later.next()?.summary == "added c")
    }

    @Test("A lazy update replaces an unread one, needs its revision, and is stored by the next pass")
    func lazily() async throws {
        var store = try await scratch.open()
        let id = try await store.create(Widget("a")).id
        let revision = try await store.get(id).revision
        func add(_ count: Int64, at revision: Int64) -> Bool {
            store.refresh(id, at: revision, limit: .seconds(600)) { (old: Widget) in
                var widget = old
                widget.status.seen += count
                return widget
            }
        }
        #expect(add(1, at: revision) && add(10, at: revision) && !add(100, at: revision + 1))
        #expect(try Value(json: try await store.get(id).json)[path: "status", "seen"] == 10)
        #expect(try await seen(store) == 10 && store.revision == revision)
        let shown = try await store.get(Widget.self, named: "a", in: "default")
        _ = try await store.writeBack(shown, since: shown)
        #expect(!add(100, at: revision))
        await store.close()
        store = try await scratch.open()
        #expect(try await seen(store) == 10)
    }

    @Test("A record's JSON is its document, from the file, from memory and when it is fresh")
    func json() async throws {
        var store = try await scratch.open()
        let id = try await store.create(Widget("a", labels: ["tier": "gold"])).id
        func check(_ store: RecordStore) async throws {
            let listed = try #require(try await store.list(.widgets).records.first)
            for record in [listed, try await store.get(id)] {
                #expect(try Value(json: record.json) == record.document)
                #expect(record.json == record.document.jsonBytes)
            }
        }
        try await check(store)
        await store.close()
        store = try await scratch.open()
        try await check(store)
        #expect(try await show(7, in: store))
        try await check(store)
        #expect(try await store.get(id).document[path: "status", "seen"] == 7)
        #expect(try await show(0, in: store))
        try await check(store)
    }

    @Test("A later write of the record includes the fresh status")
    func written() async throws {
        let store = try await scratch.open()
        var widget = try await store.create(Widget("a"))
        #expect(try await show(7, in: store))
        widget.spec.size = 2
        widget = try await store.update(widget)
        #expect(widget.status.seen == 7)
        await store.close()
        #expect(try await seen(try await scratch.open()) == 7)
    }

    @Test("A list never shows a status older than a fresh one that was written while the list was read")
    func listedMeanwhile() async throws {
        let store = try await scratch.open()
        try await store.create(Widget("z"))
        // Enough records before it, so that a write can happen before the list reaches it.
        for index in 0..<300 { try await store.create(Widget("b\(index)")) }
        let last = Int64(400)
        async let reading: Void = {
            var seen: Int64 = 0
            while seen < last, !Task.isCancelled {
                let next = try #require(try await store.list(Widget.self).last).status.seen
                try #require(next >= seen)
                seen = next
            }
        }()
        for step in 1...last {
            let base = try await store.get(Widget("z").id)
            var widget = try base.decoded(as: Widget.self)
            widget.status.seen = step
            if step % 4 == 0 {
                try await store.updateStatus(widget)
            } else {
                #expect(store.refresh(widget, since: base, limit: .seconds(600)))
                // Long enough for lists to be read meanwhile.
                try await Task.sleep(for: .milliseconds(2))
            }
        }
        try await reading
    }

    @Test("A status that was only shown is lost with the process, and the last written status is back")
    func lost() async throws {
        var store = try await scratch.open()
        var widget = try await store.create(Widget("a"))
        widget.status.seen = 5
        try await store.updateStatus(widget)
        #expect(try await show(7, in: store))
        await store.close()
        store = try await scratch.open()
        #expect(try await seen(store) == 5)
    }

    @Test("A status based on a replaced state, or of a deleted record, is not shown")
    func outdated() async throws {
        let store = try await scratch.open()
        var widget = try await store.create(Widget("a"))
        let base = try await store.get(widget.id)
        widget.spec.size = 2
        widget = try await store.update(widget)
        widget.status.seen = 7
        #expect(!store.refresh(widget, since: base, limit: .seconds(600)))
        #expect(try await seen(store) == 0)
        let last = try await store.get(widget.id)
        #expect(store.refresh(widget, since: last, limit: .seconds(600)))
        try await store.delete(widget.id)
        await #expect(throws: StoreError.notFound(widget.id)) { try await store.get(widget.id) }
        #expect(!store.refresh(widget, since: last, limit: .seconds(600)))
        #expect(try await store.list(Widget.self).isEmpty)
        try await store.create(Widget("a"))
        #expect(!store.refresh(widget, since: last, limit: .seconds(600)))
        #expect(try await seen(store) == 0)
    }

    @Test("A fresh status that is written stays available for lists that are being read, and not longer")
    func former() async throws {
        let cache = RecordCache()
        let id = Widget("a").id
        let written = Record(id: id, revision: 1, document: ["seen": 1])
        let fresh = Record(id: id, revision: 1, document: ["seen": 2])
        let next = Record(id: id, revision: 2, document: ["seen": 2])
        cache.keep(.present(written), of: id, ifStillAt: cache.lookup(id).moment)
        #expect(cache.refresh(fresh, limit: .seconds(60)))
        try await cache.reading(isContinued: { _ in false }) { () async throws(StoreError) in
            cache.apply([Change(kind: .modified, record: next, previous: written)])
            #expect(cache.record(id, at: 1) == fresh)
            #expect(cache.record(id, at: 2) == next)
        }
        #expect(cache.record(id, at: 1) == nil)
        #expect(cache.refresh(next, limit: .seconds(60)))
        cache.apply([Change(kind: .deleted, record: next, previous: next)])
        #expect(cache.record(id, at: 2) == nil)
    }

    @Test("Former states are kept while a reader started before their write is active, however many they are")
    func formerStates() {
        let id = Widget("a").id
        func record(_ revision: Int64) -> Record {
            Record(id: id, revision: revision, document: ["revision": .integer(revision)])
        }
        var states = FormerStates()
        states.add(record(1))
        #expect(states.count == 0)
        let first = states.begin()
        states.add(record(2))
        states.add(record(3))
        let second = states.begin()
        states.add(record(4))
        #expect((1...4).map { states.record(id, at: $0)?.revision } == [nil, 2, 3, 4])
        #expect(states.end(first, isContinued: false).map(\.revision) == [2, 3])
        #expect(states.record(id, at: 3) == nil && states.record(id, at: 4) != nil)
        let third = states.begin()
        #expect(states.end(third, isContinued: false).isEmpty && states.count == 1)
        #expect(states.end(second, isContinued: false).map(\.revision) == [4] && states.count == 0)
    }

    @Test("Former states wait for the next page of a list, but not forever")
    func formerStatesOfPages() {
        let (id, start) = (Widget("a").id, ContinuousClock.now)
        var states = FormerStates()
        #expect(states.end(states.begin(), isContinued: true, now: start).isEmpty)
        states.add(Record(id: id, revision: 1, document: [:]), now: start + .seconds(29))
        let next = states.begin()
        #expect(states.record(id, at: 1) != nil)
        #expect(states.end(next, isContinued: false, now: start + .seconds(29)).isEmpty)
        states.add(Record(id: id, revision: 2, document: [:]), now: start + .seconds(30))
        #expect(states.count == 0)
    }

    @Test("A later page shows the fresh status of a record that was written after the first page")
    func pages() async throws {
        let store = try await scratch.open()
        for name in ["a", "b"] { try await store.create(Widget(name)) }
        #expect(try await show(7, of: "b", in: store))
        var query = StoreQuery(Widget.kind)
        query.limit = 1
        query.continuation = try await store.list(query).continuation
        var widget = try await store.get(Widget.self, named: "b", in: "default")
        widget.spec.size = 2
        try await store.update(widget)
        let page = try await store.list(query).records
        #expect(try page.map { try $0.decoded(as: Widget.self).status.seen } == [7])
        #expect(try page.map { try $0.decoded(as: Widget.self).spec.size } != [2], "the page is of the same revision")
    }

    @Test("After its time limit a status must be written, but not before half of the limit has passed")
    func due() {
        let cache = RecordCache()
        let id = Widget("a").id
        let record = Record(id: id, revision: 1, document: ["revision": 1])
        let (limit, start) = (Duration.seconds(60), ContinuousClock.now)
        #expect(!cache.refresh(record, limit: limit, now: start))
        cache.keep(.present(record), of: id, ifStillAt: cache.lookup(id).moment)
        #expect(cache.refresh(record, limit: limit, now: start))
        #expect(cache.refresh(record, limit: limit, now: start + .seconds(29)))
        #expect(!cache.refresh(record, limit: limit, now: start + .seconds(60)))
        let next = Record(id: id, revision: 2, document: ["revision": 2])
        cache.apply([Change(kind: .modified, record: next, previous: record)])
        #expect(cache.record(id, at: 2) == next)
        #expect(cache.refresh(next, limit: limit, now: start + .seconds(61)))
        #expect(cache.refresh(next, limit: limit, now: start + .seconds(90)))
    }
}
