import Model

/// The backup, the revision and the storage of a trial restore: the first storage and the copies take turns.
struct DrillSource: Equatable {
    /// The name of the copy; empty for the first storage.
    let copy: String
    let backup: EtcdBackup
    /// The revision up to which the change log is replayed; nil if only the backup is restored.
    let revision: Int64?
    /// The history, the storage and the key for which the result counts.
    let subject: DrillSubject

    /// The next source with its latest state, from the good backups, newest first; nil if there is none.
    ///
    /// After a failure, the same storage is tried again, because a success of another one would hide that failure.
    static func next(of cluster: EtcdCluster, among good: [EtcdBackup]) -> DrillSource? {
        guard let newest = good.first else { return nil }
        let first: DrillSource = DrillSource(
            copy: "", backup: newest, revision: cluster.loggedRevision(behind: newest),
            subject: DrillSubject(of: newest)
        )
        let copies: [DrillSource] = cluster.backupCopies.sorted { $0.name < $1.name }.compactMap { copy in
            guard let backup = good.first(where: { $0.storedName == copy.lastBackup }) else { return nil }
            let storage: BackupStorageSpec? = cluster.status.backup?.copies.first { $0.name == copy.name }?.storage
            return DrillSource(
                copy: copy.name, backup: backup,
                revision: copy.revision.flatMap { $0 > backup.heldRevision ? $0 : nil },
                subject: DrillSubject(of: backup, in: storage))
        }.filter { cluster.status.drill?.subject?.includes($0.subject) ?? true }
        guard let status = cluster.status.drill, let last = status.history.first else { return first }
        if let proof = status.proof, proof.verdict == .failed { return copies.first { $0.copy == proof.copy } ?? first }
        return copies.first { $0.copy > last.copy } ?? first
    }

    /// A point from all that the map of the same storage promises; `seed` decides which.
    ///
    /// Each backup is equally likely, and then each revision up to the next backup.
    func drawn(of cluster: EtcdCluster, among good: [EtcdBackup], seed: String) -> DrillSource {
        guard let map = cluster.status.backup?.maps.first(where: { $0.role != .other && $0.copy == copy }),
            map.checkedTime != nil
        else { return self }
        // A copy has a retention of its own, so only these of its backups are known.
        let held: Set<String> = Set(map.spans.map(\.backup) + [backup.storedName])
        let bases: [EtcdBackup] = good.filter { base in
            map.fault(of: base.storedName) == nil && !base.isInDoubt
                && (copy.isEmpty
                    ? base.status.storage?.isSamePlace(as: map.storage) ?? false : held.contains(base.storedName))
        }
        guard !bases.isEmpty else { return self }
        let base: EtcdBackup = bases[Int(StableHash.share(of: seed) * Double(bases.count))]
        let own: Int64 = base.heldRevision
        let next: Int64? = bases.map(\.heldRevision).filter { $0 > own }.min()
        let last: Int64 =
            [next, map.limit(behind: own), map.spans.last?.lastRevision ?? own].compactMap(\.self).min() ?? own
        let changes: Int64 = Int64(StableHash.share(of: "\(seed) revision") * Double(max(0, last - own) + 1))
        return DrillSource(copy: copy, backup: base, revision: changes > 0 ? own + changes : nil, subject: subject)
    }
}
