public import ControllerRuntime
import Members
import Model
import Hosts
import Plans
import Store
import Telemetry

/// Removes recorded changes that no migration needs any more from a controller that shares its records.
///
/// The leader cleans only its own disk when a migration ends, and a former leader keeps the source's values otherwise.
public struct SpoolSweeper: Component {
    public let name: String = "recorded changes"
    private static let interval: Duration = .seconds(3)
    private static let sweepsPerPurge: Int = 200

    let store: RecordStore
    let spools: MigrationSpools
    let hosts: HostBoard
    /// How long quarantined changes stay.
    let quarantineAge: Duration
    let logger: Logger

    /// Sweeps until the task is cancelled.
    public func run() async {
        var round = 0
        while (try? await Task.sleep(for: Self.interval)) != nil {
            guard store.hasRecentView else { continue }
            round += 1
            do {
                try await sweep()
                if round % Self.sweepsPerPurge == 0 { try await purge() }
            } catch  where !Task.isCancelled {
                logger.warning("Recorded changes could not be cleaned up", ["error": .text("\(error)")])
                // Ends early only if the controller stops.
                try? await Task.sleep(for: .seconds(60))
            } catch {
                return
            }
        }
    }

    /// Removes the changes of migrations that are deleted, or that have ended and do not need them.
    func sweep() async throws {
        // The directories are read first, because a migration exists before its directory.
        let stored = try spools.migrations()
        guard !stored.isEmpty else { return }
        let needed = try await store.list(EtcdMigration.self).filter {
            !$0.status.phase.isOver || $0.unappliedChanges > 0
        }
        for uid in Set(stored).subtracting(needed.map(\.metadata.uid)) {
            try await spools.remove(migration: uid)
            logger.info("Removed the recorded changes of a migration that has ended", ["uid": .text(uid)])
        }
    }

    /// Deletes what this controller has quarantined while it led; the leader cannot reach this disk.
    private func purge() async throws {
        let clusters = try await store.list(EtcdCluster.self)
        let age: Duration = QuarantineRule.limit(quarantineAge, sparing: clusters)
        _ = try await hosts.own.purgeQuarantine(olderThan: age)
    }
}
