import Etcd
import EtcdStore
import Model
import Store
import TestSupport
import Transport

/// The records of one controller in a file, and the same records in an etcd that several controllers share.
struct RecordsBenchmark {
    /// What one store achieved.
    private struct Figures {
        /// Writes per second by 64 tasks.
        var writes = 0.0
        /// Seconds for a list of all records.
        var list = 0.0
        /// Seconds for a write that no other one accompanies.
        var write = 0.0
        /// Seconds from the end of that write until a watch reports it.
        var event = 0.0
    }

    let options: BenchOptions

    init(_ options: BenchOptions) {
        self.options = options
    }

    /// Measures both in turns and returns a table.
    func run() async throws -> String {
        let engine = HTTPEngine(name: "records")
        defer { engine.shutdown() }
        var all: [(file: Figures, shared: Figures)] = []
        for _ in 0..<options.rounds {
            let file = try await measure(nil)
            let shared = try await withRealEtcd { etcd in
                let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                return try await measure(EtcdCommitLog(EtcdEndpoints(client), prefix: "/lodestone"))
            }
            all.append((file, shared))
        }
        func row(_ name: String, _ text: (Double) -> String, _ value: (Figures) -> Double) -> String {
            func median(_ values: [Double]) -> Double { values.sorted()[values.count / 2] }
            let ratio = median(all.map { value($0.shared) / value($0.file) })
            return "| \(name) | \(text(median(all.map { value($0.file) }))) | "
                + "\(text(median(all.map { value($0.shared) }))) | \(Text.fixed(ratio, 2)) |"
        }
        return """
            \(Text.grouped(options.records)) EtcdClusters, 64 writers, one etcd member on the same disk.

            | | SQLite alone | etcd and its view | ratio |
            |---|---|---|--:|
            \(row("writes per second", { Text.fixed($0, 0) }, \.writes))
            \(row("list of all records", Text.seconds, \.list))
            \(row("one write alone", Text.seconds, \.write))
            \(row("from the end of a write until its watch event", Text.seconds, \.event))
            """
    }

    private func measure(_ log: EtcdCommitLog?) async throws -> Figures {
        let directory = try TemporaryDirectory("records")
        var place = StoreOptions(directory: directory.file("store"))
        place.log = log
        let store = try await RecordStore.open(place)
        var figures = Figures()
        let filling = try await Self.time { try await Work.fill(store, options.records) }
        figures.writes = Double(options.records * 2) / filling
        let query = StoreQuery(EtcdCluster.kind)
        let lists = 10
        figures.list =
            try await Self.time { for _ in 0..<lists { _ = try await store.listing(query) } } / Double(lists)
        var watch = store.watch(query, from: .after(store.revision)).makeAsyncIterator()
        let events = 200
        for index in 0..<events {
            figures.write += try await Self.time { try await store.create(Work.cluster(1_000_000 + index)) }
            figures.event += try await Self.time { _ = try await watch.next() }
        }
        figures.write /= Double(events)
        figures.event /= Double(events)
        await store.close()
        return figures
    }

    private static func time(_ body: () async throws -> Void) async throws -> Double {
        let start = ContinuousClock.now
        try await body()
        return (ContinuousClock.now - start).seconds
    }
}
