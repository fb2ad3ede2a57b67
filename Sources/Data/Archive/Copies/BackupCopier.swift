import Model
import Threads

/// Copies the backups of one incarnation to another storage, under the same keys and with the same bytes.
///
/// It needs no key of the encryption. The manifest is copied after all other objects were read back, so an interrupted
/// copy is no backup.
package struct BackupCopier: Sendable {
    private let cluster: ClusterIncarnation
    private let objects: ObjectCopier
    private let writer: String

    /// With these keys, a manifest that was changed is not copied.
    package var keys: BackupKeyring?

    /// Creates the copier; `writer` is the program with its version.
    package init(
        of cluster: ClusterIncarnation, from source: any BackupStorage, to target: any BackupStorage, writer: String
    ) {
        (self.cluster, self.writer) = (cluster, writer)
        objects = ObjectCopier(source: source, target: target)
    }

    /// Checks that the copy is not the first storage behind a link or another address.
    ///
    /// - Throws: `ArchiveError`, with the code `misconfigured` if both have the same claim.
    package func requireTwoPlaces() async throws {
        try await BlockingTask.run {
            let key: ObjectKey = try cluster.key().appending(BackupClaim.objectName)
            do {
                let first: String = try await ObjectCopier.digest(of: key, in: objects.source)
                guard try await ObjectCopier.digest(of: key, in: objects.target) == first else { return }
            } catch let error as ArchiveError where error.code == .notFound {
                return
            }
            throw ArchiveError(
                .misconfigured, objects.target.location, "it is the first storage under another name",
                remedy: "use another place; if you have copied these files yourself, delete "
                    + objects.target.address(of: key))
        }
    }

    /// The first object of a backup that only the original has, as a sentence; nil if there is none.
    package func omission(in name: String) async throws -> String? {
        try await BlockingTask.run {
            let directory: ObjectKey = try BackupID(cluster: cluster, name: name).key()
            // A sealing changes the rest of the name, and does so in each storage by itself.
            func part(_ object: StoredObject) -> Substring? { object.key.components.last?.prefix { $0 != "." } }
            let held: [Substring?] = try await objects.target.list(below: directory).map(part)
            return try await objects.source.list(below: directory).first { !held.contains(part($0)) }.map {
                "\(objects.target.address(of: $0.key)) is missing"
            }
        }
    }

    /// Copies all objects in the directory of a backup, or repairs them.
    ///
    /// - Throws: `ArchiveError`; with the code `notFound`, `contradiction` or `invalidManifest` if the original is bad.
    package func copy(_ name: String) async throws {
        let id: BackupID = BackupID(cluster: cluster, name: name)
        let manifest: BackupManifest = try await BackupArchive(storage: objects.source, keys: keys).manifest(of: id)
        try await BlockingTask.run {
            let (data, last): (ObjectKey, ObjectKey) = (
                try id.key(of: manifest.stored.name), try id.key(of: BackupID.manifestName)
            )
            try await BackupClaim.take(
                manifest.cluster.id, of: cluster, in: objects.target, writer: writer, stamp: manifest.stamp)
            _ = try await objects.target.removeLeftovers(below: try id.key())
            try await NodeFileObject(of: manifest, in: objects.source).verify()
            try await objects.copy(data, sha256: manifest.stored.sha256)
            for object in try await objects.source.list(below: try id.key()) where ![data, last].contains(object.key) {
                // A sealing may have left the former data beside the backup.
                let name: String = object.key.components.last ?? ""
                if name.hasPrefix(BackupID.snapshotName) || name == BackupID.nextManifestName { continue }
                try await objects.copy(object.key)
            }
            try await copyChoices()
            // A deletion of the original begins with the manifest, so the listing above was complete if this succeeds.
            try await objects.copy(last)
        }
    }

    /// Copies the choices between histories, so that a restore from the copy leaves out the same clusters.
    private func copyChoices() async throws {
        let folder: NoteFolder = NoteFolder(
            storage: objects.source, namespace: cluster.namespace, cluster: cluster.name, keys: nil)
        for key in NoteFolder.notes(named: HistoryChoices.prefix, among: try await folder.objects()) {
            try await objects.copy(key, replaces: false)
        }
    }
}
