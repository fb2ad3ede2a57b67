import ControllerRuntime
import Members
import Model
import Plans
import Store
import Telemetry

/// Deletes data directories that have been in quarantine long enough.
struct QuarantineKeeper: Component {
    let name: String = "quarantine"
    let store: RecordStore
    let hosts: HostBoard
    let age: Duration
    let logger: Logger

    func run() async {
        while !Task.isCancelled {
            do {
                let clusters = try await store.list(EtcdCluster.self)
                for entry in try await hosts.purgeQuarantine(
                    olderThan: Self.limit(age, sparing: clusters, at: .now))
                {
                    logger.info("Deleted from quarantine", ["entry": .text(entry)])
                }
            } catch {
                logger.warning("The quarantine could not be cleaned up", ["error": .text("\(error)")])
            }
            // Ends early only if the controller stops.
            try? await Task.sleep(for: .seconds(600))
        }
    }

    /// How old data in quarantine must be before it is deleted.
    ///
    /// A recovery that began and has not succeeded may need data that was in quarantine at its start. Until it ends, no
    /// data gets closer to its deletion, on any host. An abandoned recovery counts for a month.
    static func limit(_ age: Duration, sparing clusters: [EtcdCluster], at now: Timestamp) -> Duration {
        let begun = clusters.compactMap(\.status.recovery).filter(\.isBegun).compactMap(\.startTime).min()
        // Data is not deleted at the very moment when it is old enough.
        return begun.map { age + min(max(.zero, now - $0), .seconds(30 * 86400)) + .seconds(86400) } ?? age
    }
}
