import Model

/// The directory of a backup as a listing shows it, whether or not its manifest can be read.
struct BackupDirectory: Sendable {
    let id: BackupID
    let hasManifest: Bool
    /// When its last object was stored, by the clock of the storage.
    let modified: Timestamp

    /// When the backup was asked for; a copy of the storage changes the times of objects, but not the names.
    var created: Timestamp { BackupChoice.time(in: id.name) ?? modified }

    /// The directories among the objects of a listing, oldest first.
    static func all(among objects: [StoredObject]) -> [BackupDirectory] {
        Dictionary(grouping: objects) { BackupID(objectKey: $0.key) }.compactMap { id, own -> BackupDirectory? in
            guard let id, let modified = own.map(\.modified).max() else { return nil }
            let hasManifest: Bool = own.contains { BackupID.isManifest($0.key) }
            let hasData: Bool = own.contains { $0.key.components.last?.hasPrefix(BackupID.snapshotName) ?? false }
            guard hasManifest || hasData || BackupChoice.time(in: id.name) != nil else { return nil }
            return BackupDirectory(id: id, hasManifest: hasManifest, modified: modified)
        }.sorted { $0.isEarlier(than: $1) }
    }

    func isEarlier(than other: BackupDirectory) -> Bool {
        (created, modified, id.name) < (other.created, other.modified, other.id.name)
    }

    /// Whether it may be newer than a backup.
    func mayFollow(_ backup: BackupManifest) -> Bool {
        // A person may have copied the directory of that backup to a name like "NAME.old".
        let isCopy: Bool = id.cluster == backup.id.cluster && id.name.hasPrefix(backup.name)
        return !isCopy && created >= BackupChoice.time(in: backup.name) ?? backup.finished
    }
}
