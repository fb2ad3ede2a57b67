package import Model

/// Chooses the backup from which a state of a cluster is built.
package enum BackupChoice {
    /// The newest backup of one incarnation that is not later than a revision or a time; nil if all are later.
    ///
    /// A backup from an accused member is the last choice, because replaying changes does not correct its data.
    package static func base(revision: Int64?, time: Timestamp?, among backups: [BackupManifest]) -> BackupManifest? {
        // If the data was replaced by an older state, revisions were used twice, and the log behind the first backups
        // after that has the former ones.
        let ordered =
            if revision == nil {
                backups.sorted { $0.isEarlier(than: $1) }
            } else {
                backups.filter { $0.content.revision == revision || $0.replaced?.log == nil }
                    .sorted { ($0.content.revision, $0.finished) < ($1.content.revision, $1.finished) }
            }
        // The member took the snapshot at an unknown time between the start and the end of the backup.
        let earlier = ordered.prefix { $0.content.revision <= revision ?? .max && $0.finished <= time ?? $0.finished }
        return earlier.last { $0.doubt.isEmpty } ?? earlier.last
    }

    /// The newest backup without doubt that is older than a doubtful one; nil if that one is not doubtful.
    package static func soundBackup(before backup: BackupManifest, in backups: [BackupManifest]) -> BackupManifest? {
        guard !backup.doubt.isEmpty else { return nil }
        return backups.filter {
            $0.doubt.isEmpty && $0.id.cluster == backup.id.cluster && $0.content.revision <= backup.content.revision
        }.max { $0.content.revision < $1.content.revision }
    }

    /// The backup with a name, which is that in the storage or that of its record; the newest one of several.
    static func named(_ name: String, among backups: [BackupManifest]) -> BackupManifest? {
        // The stored name is the time in 14 digits, the name of the record, and 8 characters of its uid.
        backups.filter { $0.name == name || $0.name.dropFirst(15).dropLast(9) == name }.max {
            $0.finished < $1.finished
        }
    }

    /// The incarnation in which a point lies; nil if a person must choose it.
    ///
    /// `present` is the one that the record of the cluster accepts. A time belongs to the incarnation that was last
    /// backed up before it. A history that no user accepted is chosen only if there is no other.
    static func incarnation(at point: PastPoint, present: String?, among backups: [BackupManifest]) -> String? {
        let accepted = backups.filter { !$0.cluster.incarnation.hasSuffix(EtcdCluster.unacceptedSuffix) }
        let all = accepted.isEmpty ? backups : accepted
        if let time = point.time, case let earlier = all.filter({ $0.finished <= time }), !earlier.isEmpty {
            if earlier.contains(where: { $0.cluster.incarnation == present }) { return present }
            return earlier.max { $0.finished < $1.finished }?.cluster.incarnation
        }
        // After a raise, lower revisions exist only in the incarnation before it.
        let fitting = all.filter { $0.content.revision <= point.revision ?? .max }
        let reaching = Set(fitting.map(\.cluster.incarnation))
        if point.revision != nil, reaching.count == 1 { return reaching.first }
        let names = Set(all.map(\.cluster.incarnation))
        if let present { return names.contains(present) ? present : nil }
        return names.count == 1 ? names.first : nil
    }
}
