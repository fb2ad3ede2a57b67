public import ControllerRuntime
import Hosts
import Model
import Plans
import Store
import Telemetry

/// Ends the trial restores that a controller which shares its records began while it led.
///
/// They run on its own host, which no later leader can reach.
public struct DrillSweeper: Component {
    public let name: String = "former trial restores"
    private static let interval: Duration = .seconds(15)

    let store: RecordStore
    let host: LocalHost
    let logger: Logger

    /// Sweeps until the task is cancelled.
    public func run() async {
        while (try? await Task.sleep(for: Self.interval)) != nil {
            guard store.hasRecentView else { continue }
            do {
                try await sweep()
            } catch  where !Task.isCancelled {
                logger.warning("Former trial restores could not be cleaned up", ["error": .text("\(error)")])
            } catch {
                return
            }
        }
    }

    /// Ends the members that no record has, and removes the snapshots of clusters that are deleted.
    func sweep() async throws {
        // The host is read first, because a record exists before its files.
        let (homes, staged): ([MemberHome], Set<String>) = (try await host.homes(), try host.room.clusters())
        guard !homes.isEmpty || !staged.isEmpty else { return }
        let claims: OrphanWatch.Claims = OrphanWatch.Claims(of: try await store.list(EtcdCluster.self))
        _ = try await Self.end(among: OrphanWatch.unclaimed(homes, on: host.name, by: claims), on: host, logger: logger)
        for uid in staged.subtracting(claims.owners) { try await host.removeStaged(for: uid) }
    }

    /// Stops the members of trial restores among homes that belong to no record, and returns the other homes.
    ///
    /// Only its name shows that such a member has a mere copy of a backup, so its data goes into quarantine.
    static func end(among homes: [MemberHome], on host: any MemberHost, logger: Logger) async throws -> [MemberHome] {
        var others: [MemberHome] = []
        for home in homes {
            guard let owner = home.owner, DrillName.matches(owner.cluster) else {
                others.append(home)
                continue
            }
            try await host.stop(owner, grace: .zero)
            try await host.quarantine(owner, reason: "its trial restore was given up", copy: .partial, record: nil)
            logger.info("Ended the member of a trial restore that was given up", ["cluster": .text(owner.cluster)])
        }
        return others
    }
}
