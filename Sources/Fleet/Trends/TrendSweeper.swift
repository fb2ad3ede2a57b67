import ControllerRuntime
import Model
package import Store
package import Telemetry

/// Deletes the trends of clusters whose deletion this controller has not seen, because it was stopped or did not lead.
package struct TrendSweeper: Component {
    package let name: String = "trend sweeper"
    private let shelf: TrendShelf
    private let store: RecordStore
    private let logger: Logger

    package init(_ recorder: TrendRecorder, store: RecordStore, logger: Logger) {
        (shelf, self.store, self.logger) = (recorder.shelf, store, logger)
    }

    /// Sweeps at once and then every ten minutes, until the task is cancelled.
    package func run() async {
        while !Task.isCancelled {
            do {
                try await sweep()
            } catch {
                if !Task.isCancelled { logger.warning("Old trends were not deleted", ["error": .text("\(error)")]) }
            }
            // An error means that the task was cancelled, which the loop checks.
            try? await Task.sleep(for: .seconds(600))
        }
    }

    /// Deletes the files whose record does not exist.
    func sweep() async throws {
        // A controller that has not read the shared records yet may not know a cluster.
        if let standing = store.standing, standing.age == nil { return }
        for owner in try await shelf.owners() {
            do throws(StoreError) {
                let id = RecordID(EtcdCluster.kind, namespace: owner.namespace, name: owner.name)
                if try await store.get(id).document[path: "metadata", "uid"]?.string == owner.uid { continue }
            } catch {
                guard case .notFound = error else { throw error }
            }
            try await shelf.remove(owner)
        }
    }
}
