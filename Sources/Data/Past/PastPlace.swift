package import Archive
package import Model

/// Where the past of one incarnation of a cluster is stored, and what the controller knows about it.
package struct PastPlace: Sendable {
    package let cluster: ClusterIncarnation
    /// A reader that has not listed the storage yet; its keys serve the log, and backups without keys of their own.
    package var reader: StateReader
    /// Reads the keys again, and prefers those that the record of a backup names, by its stored name.
    package var keysOfBackup: @Sendable (String) async throws -> BackupKeyring? = { _ in nil }
    /// The names of the records of backups, by their stored names.
    package var recordNames: [String: String] = [:]
    /// Why the records give no state here; a restore of a member may still find one in the storage.
    package var refusal: KeyReadingError?
    /// Whether another storage can be asked if this one has no backup.
    package var hasAlternative: Bool = false
    /// Whether the incarnation is only that of a record which may be older than a choice in the storage.
    package var isImplied: Bool = false
    /// How long the recorder needs to store a change; zero if no changes are recorded.
    package var patience: Duration = .zero
    /// Asks the cluster for its revision; nil if it does not answer or has another history.
    package var presentRevision: @Sendable () async -> Int64? = { nil }

    /// Creates the place of a cluster that does not answer.
    package init(_ cluster: ClusterIncarnation, in storage: any BackupStorage, trust: StorageTrust) {
        self.cluster = cluster
        reader = StateReader(of: cluster.name, namespace: cluster.namespace, in: storage, trust: trust)
    }

    /// The wish for a point in this incarnation; a named backup is the only one that is read.
    func wish(for point: PastPoint) -> StateWish {
        var wish: StateWish = StateWish(point)
        wish.point.incarnation = cluster.incarnation
        wish.point.backup = recordNames.first { $0.value == point.backup }?.key ?? point.backup
        wish.insists = true
        wish.isImplied = isImplied
        return wish
    }

    /// The name of a backup for people: that of its record, if it has one.
    func name(of backup: BackupManifest) -> String { recordNames[backup.name] ?? backup.name }
}
