import ControllerRuntime
import Model
package import Store
package import Telemetry

/// Deletes the kept profiles of deleted clusters.
///
/// Every controller runs it, because a former leader has profiles too.
package struct ProfileSweeper: Component {
    package let name: String = "profile sweeper"
    private let shelf: ProfileShelf
    private let store: RecordStore
    private let logger: Logger

    package init(shelf: ProfileShelf, store: RecordStore, logger: Logger) {
        (self.shelf, self.store, self.logger) = (shelf, store, logger)
    }

    /// Sweeps once a minute, until the task is cancelled.
    package func run() async {
        while !Task.isCancelled {
            do {
                try await shelf.sweep(by: store, at: .now)
            } catch {
                if !Task.isCancelled { logger.warning("Old profiles were not deleted", ["error": .text("\(error)")]) }
            }
            // An error means that the task was cancelled, which the loop checks.
            try? await Task.sleep(for: .seconds(60))
        }
    }
}
