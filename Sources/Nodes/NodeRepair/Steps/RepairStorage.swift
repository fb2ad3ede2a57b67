package import Archive
package import Etcd
package import Model

/// The backups from which a node can start a new cluster, and beside which it notes what it has decided.
package protocol RepairStorage {
    /// The newest state.
    var plan: StatePlan { get }
    /// The clusters that nodes have started.
    var notes: [RecoveryNote] { get }

    /// The verified database of the newest state.
    func fetch() async throws -> (path: String, summary: DatabaseSummary)
    /// Writes the database of the newest backup without the change log, so that it has its own raft index.
    func fetchBackup(to path: String) async throws
    /// Stores which clusters no longer count.
    func store(chosen: ClusterID, abandoned: Set<ClusterID>) async throws
}
