import Threads

/// The backups of one incarnation in a copy.
///
/// Unlike a `BackupListing`, it names the damaged backups, and fails if the storage does not deliver a manifest.
package struct CopyInventory: Sendable {
    /// All valid manifests, also those of damaged backups.
    package private(set) var manifests: [BackupManifest] = []
    /// What is wrong with backups, by their names.
    package private(set) var damaged: [String: String] = [:]

    /// Reads the manifests, and compares the sizes of the data with them.
    ///
    /// - Throws: `ArchiveError`.
    package init(of cluster: ClusterIncarnation, in storage: any BackupStorage) async throws {
        let objects: [StoredObject] = try await BlockingTask.run {
            try await storage.list(below: try cluster.key(), .withoutSegments)
        }
        let sizes: [ObjectKey: Int] = Dictionary(objects.map { ($0.key, $0.byteCount) }) { first, _ in first }
        for object in BackupID.manifests(among: objects) {
            guard let id = BackupID(objectKey: object.key) else { continue }
            do {
                var manifest: BackupManifest = try await BackupArchive(storage: storage).manifest(of: id)
                try manifest.noteWithdrawal(among: sizes)
                // It takes the place of no other backup.
                if manifest.isWithdrawn { continue }
                manifests.append(manifest)
                try BackupArchive.requireData(of: manifest, id, sizes)
            } catch let error as ArchiveError where [.contradiction, .invalidManifest].contains(error.code) {
                damaged[id.name] = "\(storage.address(of: try id.key())): \(error.detail)"
            }
        }
    }
}
