/// The backups of one incarnation in a copy.
///
/// Unlike a `BackupListing`, it names the damaged backups, and fails if the storage does not deliver a manifest.
package struct CopyInventory: Sendable {
    /// All valid manifests, also those of damaged backups.
    package private(set) var manifests: [BackupManifest] = []
    /// What is wrong with backups, by their names.
    package private(set) var damaged: [String: String] = [:]
    /// What the listing shows about the writers of the copy.
    package let folder: FolderContents

    /// Reads the manifests, and compares the sizes of the data with them.
    ///
    /// - Throws: `ArchiveError`.
    package init(of cluster: ClusterIncarnation, in storage: any BackupStorage, keys: BackupKeyring? = nil) async throws
    {
        let trust: StorageTrust = StorageTrust(keys: keys, allowsUnencrypted: true)
        let listing: BackupListing = try await BackupArchive(storage: storage, trust: trust).backupsAlone(of: cluster)
        folder = FolderContents(of: cluster, in: listing)
        // A withdrawn backup takes the place of no other one.
        manifests = listing.manifests.sorted { $0.name < $1.name }
        for backup in listing.unusable {
            guard [.contradiction, .invalidManifest].contains(backup.error.code) else { throw backup.error }
            damaged[backup.id.name] = "\(storage.address(of: try backup.id.key())): \(backup.error.detail)"
        }
    }
}
