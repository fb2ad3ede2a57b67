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
                let clusters: [EtcdCluster] = try await store.list(EtcdCluster.self)
                let limit: Duration = QuarantineRule.limit(age, sparing: clusters)
                if let waiting = clusters.first(where: QuarantineRule.mayNeedData) {
                    logger.info(
                        "Data stays longer in quarantine for an undeletion or a recovery",
                        ["cluster": .text(waiting.displayName)])
                }
                for entry in try await hosts.purgeQuarantine(olderThan: limit) {
                    logger.info("Deleted from quarantine", ["entry": .text(entry)])
                }
            } catch {
                logger.warning("The quarantine could not be cleaned up", ["error": .text("\(error)")])
            }
            // Ends early only if the controller stops.
            try? await Task.sleep(for: QuarantineRule.interval)
        }
    }
}
