import Model
import Synchronization
import TestSupport
import Testing

@testable import Store

/// Watches that register a receiver at the store instead of a waiting task.
@Suite(.timeLimit(.minutes(10)))
struct ParkedWatchTests {
    /// Reads with a task until it is up to date, then registers as a receiver, like a stream of the API.
    private final class Reader: WatchReceiver {
        struct State {
            var received: [String] = []
            var revisions: [Int64] = []
            var position: Int64?
            var parkings = 0
            var isEnded = false
        }

        private let watch: RecordWatch
        private let state = Mutex(State())
        /// Decides whether the reader refuses the next events, given the number of events received so far.
        private let refuses: @Sendable (Int) -> Bool

        init(_ watch: RecordWatch, refuses: @escaping @Sendable (Int) -> Bool = { _ in false }) {
            self.watch = watch
            self.refuses = refuses
        }

        var now: State { state.withLock(\.self) }

        func catchUp() async throws {
            let position = now.position
            var iterator = position.map { watch.iterator(after: $0) } ?? watch.makeAsyncIterator()
            while true {
                while let event = try await iterator.nextPresent() { note([event]) }
                state.withLock { state in
                    state.position = iterator.position
                    state.parkings += 1
                }
                switch iterator.park(self) {
                case .parked: return
                case .newer: continue
                case .ended:
                    state.withLock { $0.isEnded = true }
                    return
                }
            }
        }

        func receive(_ events: [RecordWatchEvent], after former: Int64, upTo revision: Int64) {
            guard !refuses(now.received.count) else {
                watch.unpark()
                fellBehind(after: former)
                return
            }
            note(events)
            state.withLock { $0.position = revision }
        }

        func fellBehind(after revision: Int64) {
            state.withLock { $0.position = revision }
            Task { try await catchUp() }
        }

        func watchEnded() {
            state.withLock { $0.isEnded = true }
        }

        func unpark() { watch.unpark() }
        func askBookmark() { watch.askBookmark() }

        private func note(_ events: [RecordWatchEvent]) {
            state.withLock { state in
                for event in events {
                    state.received.append(event.summary)
                    if case .added(let record) = event { state.revisions.append(record.revision) }
                }
            }
        }
    }

    private let scratch = ScratchDirectory()

    @Test("A parked watch receives the changes of its kind and selection, and uses no task")
    func receives() async throws {
        let store = try await scratch.open()
        try await store.create(Widget("a"))
        let reader = Reader(store.watch(.widgets, from: .present))
        try await reader.catchUp()
        #expect(reader.now.received == ["added a", "complete"])
        #expect(try await store.figures().watchers == 1)
        try await store.create(Namespace(name: "noise"))
        try await store.create(Widget("b"))
        try await store.delete(Widget("a").id)
        try await eventually("the reader received the changes") { reader.now.received.count == 4 }
        #expect(reader.now.received.suffix(2) == ["added b", "deleted a"])
        #expect(reader.now.parkings == 1)
        reader.unpark()
        #expect(try await store.figures().watchers == 0)
        try await store.create(Widget("c"))
        let other = Reader(store.watch(.widgets, from: .present))
        try await other.catchUp()
        #expect(reader.now.received.count == 4)
    }

    @Test(
        "Watches that sometimes refuse events still get each event exactly once",
        // The store drops changes from its memory when it has more than 1,024.
        arguments: Soak.isLong ? [100, 3_000, 12_000] : [100, 1_200])
    func nothingLost(writes: Int) async throws {
        let store = try await scratch.open()
        let first = store.revision + 1
        let readers = (0..<(writes > 100 ? Soak.rounds(4, long: 20) : 20)).map { number in
            Reader(store.watch(.widgets, from: .after(store.revision))) { count in
                number > 0 && (count &* 31 &+ number) % (7 * number) == 0 && TestSeed.draw(0...1) == 0
            }
        }
        for reader in readers { try await reader.catchUp() }
        try await withThrowingDiscardingTaskGroup { group in
            for index in 0..<writes { group.addTask { try await store.create(Widget("w\(index)")) } }
        }
        for reader in readers {
            try await eventually("the reader received all events", timeout: .seconds(30)) {
                reader.now.revisions.count >= writes
            }
            #expect(reader.now.revisions == Array(first..<first + Int64(writes)))
        }
    }

    @Test("Changes of other kinds never expire a parked watch, also when it refuses events")
    func quiet() async throws {
        let store = try await scratch.open { $0.historyCount = 64 }
        let isFirst = Mutex(true)
        let reader = Reader(store.watch(.widgets, from: .after(store.revision))) { _ in
            isFirst.withLock { isFirst in
                defer { isFirst = false }
                return isFirst
            }
        }
        try await reader.catchUp()
        try await withThrowingDiscardingTaskGroup { group in
            for index in 0..<Soak.rounds(1_100, long: 1_500) {
                group.addTask { try await store.create(Namespace(name: "noise\(index)")) }
            }
        }
        try await store.create(Widget("a"))
        try await eventually("the reader received the change") { reader.now.received == ["added a"] }
        #expect(!isFirst.withLock(\.self) && reader.now.parkings == 2)
    }

    @Test("A requested bookmark comes after all earlier events")
    func bookmark() async throws {
        let store = try await scratch.open()
        let reader = Reader(store.watch(.widgets, from: .present))
        reader.askBookmark()
        try await reader.catchUp()
        #expect(reader.now.received == ["complete", "bookmark"])
        try await store.create(Widget("a"))
        try await store.create(Namespace(name: "noise"))
        reader.askBookmark()
        try await eventually("the reader received the bookmark") {
            reader.now.received.last == "bookmark" && reader.now.received.count == 4
        }
        #expect(reader.now.received == ["complete", "bookmark", "added a", "bookmark"])
        #expect(reader.now.position == store.revision)
    }

    @Test("Closing the store ends parked watches, and later ones at once")
    func closed() async throws {
        let store = try await scratch.open()
        let reader = Reader(store.watch(.widgets, from: .present))
        try await reader.catchUp()
        await store.close()
        try await eventually("the watch ended") { reader.now.isEnded }
        let late = Reader(store.watch(.widgets, from: .after(store.revision)))
        try await late.catchUp()
        #expect(late.now.isEnded)
    }
}
