import ControllerRuntime
import Model
import Store

/// Writes the progress of change logs while clients watch their clusters, because a watch sees only what is written.
struct WatchedLogs: Component {
    private static let interval: Duration = .seconds(5)
    /// How many records a round writes that no watch names, so that one watch of a large fleet causes no overload.
    private static let limit: Int = 50

    let name: String = "watched change logs"
    let store: RecordStore
    let logs: LiveLogs

    func run() async {
        while (try? await Task.sleep(for: Self.interval)) != nil {
            let watches: ClientWatches = ClientWatches(of: EtcdCluster.kind, in: store)
            guard !watches.isEmpty else { continue }
            var unwritten: [Record] = []
            for log in logs.all {
                guard let record = try? await store.get(log.cluster), !record.isCommitted, watches.select(record) else {
                    continue
                }
                unwritten.append(record)
            }
            let others: [Record] = unwritten.filter { !watches.name($0) }.sorted { $0.revision < $1.revision }
            for record in unwritten.filter(watches.name) + others.prefix(Self.limit) {
                // The loops report the errors of the store, and the next round tries again.
                try? await store.writeFresh(record.id)
            }
        }
    }
}
