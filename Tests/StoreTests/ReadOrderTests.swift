import Model
import Testing

@testable import Store

@Suite(.timeLimit(.minutes(10)))
struct ReadOrderTests {
    private let scratch = ScratchDirectory()

    /// The ways to see a commit in the file.
    enum Source: CaseIterable {
        case list, listing, watch

        /// Returns the revision of the only widget.
        func revision(in store: RecordStore) async throws -> Int64? {
            switch self {
            case .list: return try await store.list(.widgets).records.first?.revision
            case .listing: return try await store.listing(.widgets).records.first?.revision
            case .watch:
                var events = store.watch(.widgets, from: .present).makeAsyncIterator()
                return try await events.next()?.revision
            }
        }
    }

    @Test("A read from memory is never older than an earlier read from the file", arguments: Source.allCases)
    func neverBack(after source: Source) async throws {
        let store = try await scratch.open()
        // Large writes cause checkpoints. These run when a commit is already visible, and before it returns.
        var widget = Widget("a")
        widget.metadata.annotations = ["filler": String(repeating: "x", count: 60_000)]
        widget = try await store.create(widget)
        let (id, writes) = (widget.id, Int64(200))
        let last = store.revision + writes
        async let reading: Void = {
            var seen: Int64 = 0
            while seen < last, !Task.isCancelled {
                seen = try #require(try await source.revision(in: store))
                try #require(try await store.get(id).revision >= seen)
                try #require(store.revision >= seen)
            }
        }()
        for step in 1...writes {
            widget.status.seen = step
            widget = try await store.updateStatus(widget)
        }
        try await reading
    }
}
