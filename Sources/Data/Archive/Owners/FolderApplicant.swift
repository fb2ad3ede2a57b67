package import Model

/// The record of an Imported cluster that wants to use a folder, with all that shows its right without reading data.
package struct FolderApplicant: Sendable {
    /// How long the backup of an unknown writer shows that this writer may still be at work.
    static let recent: Duration = .seconds(86_400)

    /// Its stamp, with the predecessors that it has proven in other storages.
    package var stamp: WriterStamp
    /// When the record was created.
    package var created: Timestamp
    /// The names of the backups that the record has made.
    package var made: Set<String> = []
    /// Whether it may continue a later incarnation of the same cluster ID, because it knows of none.
    package var isNew: Bool = false
    /// The last result for this folder; nil if there is none.
    package var former: FolderStanding?

    package init(stamp: WriterStamp, created: Timestamp) {
        self.stamp = stamp
        self.created = created
    }

    /// Its stamp in a folder of which it is a writer; nil if only its data can show that.
    func stamp(in folder: FolderContents) -> WriterStamp? {
        if let former, former.isWriter { return former.stamp }
        if let stored = stamped(in: folder).last?.stamp { return stored }
        let hasOwn: Bool = !made.isDisjoint(with: folder.names) || folder.manifests.contains(where: isInherited)
        return hasOwn ? stamp : nil
    }

    /// Its backups that have a stamp, oldest first.
    func stamped(in folder: FolderContents) -> [BackupManifest] {
        folder.manifests.filter { $0.stamp?.writer == stamp.writer }
    }

    /// The newest backup of each other writer that must be compared with the cluster.
    func suspects(in folder: FolderContents, as own: WriterStamp, at now: Timestamp) -> [BackupManifest] {
        let start: Timestamp = start(in: folder, at: now)
        let open: [BackupManifest] = folder.comparable.filter { backup in
            guard isUnknown(backup.name) else { return false }
            guard backup.stamp == nil else { return !own.covers(backup.stamp, through: backup.content.revision) }
            return backup.finished > start
        }
        return Dictionary(grouping: open, by: \.stamp?.writer).values.compactMap(\.last).sorted { $0.name < $1.name }
    }

    /// A recent backup of another writer that the keys of this record reject; nil if there is none.
    func rejectedSuspect(in folder: FolderContents, at now: Timestamp) -> String? {
        let start: Timestamp = max(start(in: folder, at: now), now - Self.recent)
        return folder.rejected.filter { isUnknown($0) && BackupChoice.time(in: $0) ?? start > start }.max()
    }

    /// The time before which a backup without a stamp was judged already, or is of a former cluster.
    private func start(in folder: FolderContents, at now: Timestamp) -> Timestamp {
        stamped(in: folder).first?.finished ?? min(created, now - Self.recent)
    }

    private func isUnknown(_ backup: String) -> Bool {
        !made.contains(backup) && former?.judged.contains(backup) != true
    }

    private func isInherited(_ backup: BackupManifest) -> Bool {
        backup.stamp != nil && stamp.covers(backup.stamp, through: backup.content.revision)
    }
}
