import Model
public import Store
public import Telemetry

/// Removes the incidents and changes that have expired, and keeps all of them within their limit.
public struct JournalSweeper: Component {
    private static let interval: Duration = .seconds(900)

    public let name: String = "history"
    private let store: RecordStore
    private let logger: Logger

    public init(store: RecordStore, logger: Logger) {
        self.store = store
        self.logger = logger
    }

    public func run() async {
        // The first minute belongs to the clusters.
        var pause: Duration = .seconds(60)
        while (try? await Task.sleep(for: pause)) != nil {
            pause = Self.interval
            do throws(StoreError) {
                try await store.tidyJournal()
            } catch {
                guard !Task.isCancelled else { return }
                logger.warning("Old entries of the history cannot be removed", ["error": .text("\(error)")])
            }
        }
    }
}
