import ControllerRuntime
import Members
import Model
import Observers
import Store
import Telemetry
import Trends

/// Frees the memory of deleted clusters: observations, trends, connections and unused ports.
///
/// An imported cluster has no finalizer, and a record may be deleted between two passes, so no reconciler sees every
/// deletion.
struct DeletionWatch: Component {
    let name = "deletion watch"
    let store: RecordStore
    let planner: MemberPlanner
    let observing: ClusterObserver
    let witness: BackupWitness
    let secretUsers: SecretUsers
    let finder: MemberFinder
    /// Ends what runs or waits for the record with a uid.
    let endWork: @Sendable (String) async -> Void
    let logger: Logger

    func run() async {
        while !Task.isCancelled {
            do throws(StoreError) {
                for try await event in store.watch(StoreQuery(EtcdCluster.kind), from: .present) {
                    if case .deleted(let record) = event { await forget(record) }
                }
                return  // Cancelled, or the store was closed.
            } catch {
                // Deletions that were missed in between stay in memory until the next start, which does no harm.
                logger.warning("The watch of deleted clusters failed and is restarted", ["error": .describing(error)])
                // Ends early only if the controller stops.
                try? await Task.sleep(for: .seconds(1))
            }
        }
    }

    private func forget(_ record: Record) async {
        if let uid = record.document[path: "metadata", "uid"]?.string {
            // Ports that cannot be released now stay reserved until the next start.
            try? await planner.forgetPlan(ofClusterWith: uid)
            await endWork(uid)
            await observing.trends.forget(record.id.name, in: record.id.namespace, uid: uid)
        }
        let key = "\(record.id.namespace)/\(record.id.name)"
        observing.forget(key)
        witness.forget(key)
        // A new record of the same name may already use the connections.
        guard (try? await store.get(record.id)) == nil else { return }
        secretUsers.forget(record.id)
        for name in [key, MigrationEnds.listName(of: key)] { finder.forget(name) }
    }
}
