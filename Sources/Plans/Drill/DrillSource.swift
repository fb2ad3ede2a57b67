import Model

/// The backup and the storage of a trial restore: the first storage and the copies take turns.
struct DrillSource: Equatable {
    /// The name of the copy; empty for the first storage.
    let copy: String
    let backup: EtcdBackup
    /// The revision up to which the change log is replayed; nil if none follows the backup.
    let revision: Int64?

    /// The next source, from the good backups, newest first; nil if there is none.
    ///
    /// After a failure, the same storage is tried again, because a success of another one would hide that failure.
    static func next(of cluster: EtcdCluster, among good: [EtcdBackup]) -> DrillSource? {
        guard let newest = good.first else { return nil }
        let first: DrillSource = DrillSource(copy: "", backup: newest, revision: cluster.loggedRevision(behind: newest))
        let copies: [DrillSource] = cluster.backupCopies.sorted { $0.name < $1.name }.compactMap { copy in
            guard let backup = good.first(where: { $0.storedName == copy.lastBackup }) else { return nil }
            return DrillSource(
                copy: copy.name, backup: backup, revision: copy.revision.flatMap { $0 > backup.heldRevision ? $0 : nil }
            )
        }
        guard let status = cluster.status.drill, let last = status.history.first else { return first }
        if let proof = status.proof, proof.verdict == .failed { return copies.first { $0.copy == proof.copy } ?? first }
        return copies.first { $0.copy > last.copy } ?? first
    }
}
