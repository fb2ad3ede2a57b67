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
    /// The time that is restored instead of a revision.
    var time: Timestamp?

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
        // A copy may not have the present data yet.
        if last.lapse != nil { return first }
        return copies.first { $0.copy > last.copy } ?? first
    }

    /// A point from all that the map of the same storage promises; `seed` decides which.
    ///
    /// Each backup is equally likely, and then each revision or each time up to the next backup.
    func drawn(of cluster: EtcdCluster, among good: [EtcdBackup], seed: String) -> DrillSource {
        guard let map = cluster.status.backup?.maps.first(where: { $0.role != .other && $0.copy == copy }),
            map.checkedTime != nil
        else { return self }
        // A copy has a retention of its own, so only these of its backups are known.
        let held: Set<String> = Set(map.spans.map(\.backup) + [backup.storedName])
        let bases: [EtcdBackup] = good.filter { base in
            map.fault(of: base.storedName) == nil && !base.isInDoubt && base.status.keys != 0
                && (copy.isEmpty
                    ? base.status.storage?.isSamePlace(as: map.storage) ?? false : held.contains(base.storedName))
        }
        guard !bases.isEmpty else { return self }
        let base: EtcdBackup = bases[Int(StableHash.share(of: seed) * Double(bases.count))]
        let own: Int64 = base.heldRevision
        let next: Int64? = bases.map(\.heldRevision).filter { $0 > own }.min()
        let last: Int64 =
            [next, map.limit(behind: own), map.spans.last?.lastRevision ?? own].compactMap(\.self).min() ?? own
        if StableHash.share(of: "\(seed) kind") < 0.5,
            let time = Self.time(after: base, among: bases, in: map, upTo: last, seed)
        {
            return DrillSource(copy: copy, backup: base, revision: nil, subject: subject, time: time)
        }
        let changes: Int64 = Int64(StableHash.share(of: "\(seed) revision") * Double(max(0, last - own) + 1))
        return DrillSource(copy: copy, backup: base, revision: changes > 0 ? own + changes : nil, subject: subject)
    }

    /// A promised time between a backup and the next one; nil if there is none.
    private static func time(
        after base: EtcdBackup, among bases: [EtcdBackup], in map: RestoreMapStatus, upTo last: Int64, _ seed: String
    ) -> Timestamp? {
        // The record has whole seconds.
        let from: Timestamp = base.finishTime + .seconds(1)
        guard last > base.heldRevision,
            let span = map.spans.first(where: {
                $0.firstRevision <= base.heldRevision && base.heldRevision < $0.lastRevision
            }),
            span.from <= from
        else { return nil }
        let to: Timestamp = bases.filter { $0.heldRevision > base.heldRevision }.compactMap(\.status.startTime).reduce(
            span.to, min)
        return from < to ? (from + (to - from) * StableHash.share(of: "\(seed) time")).wholeSeconds : nil
    }
}
