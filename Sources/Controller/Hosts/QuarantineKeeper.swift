import ControllerRuntime
import Members
import Model
import Plans
import Store
import Telemetry

/// Deletes data directories that have been in quarantine long enough, and the passwords that were kept for them.
struct QuarantineKeeper: Component {
    let name: String = "quarantine"
    let store: RecordStore
    let hosts: HostBoard
    let remains: RemainsFinder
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
                try await removeKeptUsers(olderThan: limit, besides: clusters)
            } catch {
                logger.warning("The quarantine could not be cleaned up", ["error": .text("\(error)")])
            }
            // Ends early only if the controller stops.
            try? await Task.sleep(for: QuarantineRule.interval)
        }
    }

    private func removeKeptUsers(olderThan limit: Duration, besides clusters: [EtcdCluster]) async throws {
        let kept: [(uid: String, secret: Secret)] = try await KeptUserBook.all(in: store)
        guard !kept.isEmpty else { return }
        let stored: Set<String>? = try await remains.quarantinedClusters()
        for (uid, secret) in kept {
            let time: Duration = secret.metadata.creationTimestamp.map { Timestamp.now - $0 } ?? .zero
            guard QuarantineRule.isOver(for: uid, after: time, limit: limit, stored: stored, clusters: clusters)
            else { continue }
            try await store.delete(secret)
            logger.info("Deleted the passwords of a deleted cluster", ["secret": .text(secret.displayName)])
        }
    }
}
