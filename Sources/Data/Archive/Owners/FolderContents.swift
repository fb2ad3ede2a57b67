import Model

/// What a listing shows about the writers of one incarnation's folder.
package struct FolderContents: Sendable {
    let cluster: ClusterIncarnation
    /// All manifests that can be read, oldest first.
    var manifests: [BackupManifest] = []
    /// The names of all backups, also of those whose manifest cannot be read.
    var names: Set<String> = []
    /// The backups whose manifest the storage has not delivered, with the errors.
    var undelivered: [String: ArchiveError] = [:]
    var isShared: Bool = false
    /// When the claim was stored, by the clock of the storage; nil if there is none.
    var claimed: Timestamp?

    /// Takes one incarnation from a listing.
    package init(of cluster: ClusterIncarnation, in listing: BackupListing) {
        self.cluster = cluster
        manifests = (listing.manifests + listing.withdrawn).filter { $0.id.cluster == cluster }
            .sorted { $0.finished < $1.finished }
        let ids: [BackupID] = BackupID.manifests(among: listing.objects).compactMap { BackupID(objectKey: $0.key) }
        names = Set(ids.filter { $0.cluster == cluster }.map(\.name))
        for backup in listing.unusable where backup.id.cluster == cluster && backup.error.gapCause == .unreadable {
            undelivered[backup.id.name] = backup.error
        }
        isShared = SharingMark.exists(for: cluster, among: listing.objects)
        let claim: ObjectKey? = try? BackupClaim.key(of: cluster)
        claimed = listing.objects.first { $0.key == claim }?.modified
    }

    /// The backups whose data can be compared with a cluster; a doubted member may have had other data.
    var comparable: [BackupManifest] { manifests.filter(\.doubt.isEmpty) }

    /// The backups whose manifest is damaged, or does not fit the keys of the reader.
    var rejected: Set<String> { names.subtracting(manifests.map(\.name)).subtracting(undelivered.keys) }
}
