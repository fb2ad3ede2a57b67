import Crypto
import Model
import System

/// A storage that can give a key other bytes in one step.
protocol ReplacingStorage: BackupStorage {
    /// Replaces a small object; a reader gets the former bytes or the new ones.
    func replace(_ key: ObjectKey, with bytes: [UInt8]) async throws
}

extension DirectoryStorage: ReplacingStorage {
    func replace(_ key: ObjectKey, with bytes: [UInt8]) async throws {
        let file: StagingFile = try draft(of: key)
        defer { file.discard() }
        try file.append(bytes)
        try file.synchronize()
        try FileTree.perform("replacing", address(of: key), try File.rename(file.path, to: address(of: key)))
    }
}

/// Encrypts and authenticates one backup in its place.
///
/// The new objects are stored and read back, and then the manifest is replaced. So the backup is whole after each step.
/// A storage that must delete the manifest first has the next one under another name meanwhile.
struct BackupSealer: Sendable {
    let id: BackupID
    let storage: any BackupStorage
    /// The directory in which a database is verified.
    let scratch: String

    /// The objects that a manifest names.
    func parts(of manifest: BackupManifest) throws(ArchiveError) -> [ObjectKey] {
        let data: ObjectKey = try id.key(of: manifest.stored.name)
        guard let note = manifest.nodeFiles else { return [data] }
        return [data, try id.key(of: NodeFileObject.name(in: note))]
    }

    /// The manifest, after an interrupted replacement is completed or given up; nil if there is none.
    func manifest(among keys: [ObjectKey]) async throws -> BackupManifest? {
        let (present, next): (ObjectKey, ObjectKey) = (
            try id.key(of: BackupID.manifestName), try id.key(of: BackupID.nextManifestName)
        )
        guard keys.contains(present) || keys.contains(next) else { return nil }
        if !keys.contains(present) {
            let bytes: [UInt8] = try await storage.read(next).collect(
                upTo: BackupManifest.sizeLimit, of: id.description)
            try await FormWriter.store(bytes, as: present, in: storage, form: StoredForm())
        }
        let manifest: BackupManifest = try await BackupArchive(storage: storage).manifest(of: id)
        if keys.contains(next) { try await storage.delete(next) }
        return manifest
    }

    /// Whether the manifest is proven by the key of its data.
    ///
    /// - Throws: `ArchiveError` if it was changed.
    func isAuthenticated(by key: SealingKey) async throws -> Bool {
        let keys: BackupKeyring = BackupKeyring(key, source: id.description)
        return try await BackupManifestReader(storage: storage, trust: StorageTrust(keys: keys)).reading(of: id)
            .isAuthenticated
    }

    /// Stores the successors of all parts, and then an authenticated manifest that names them; the former parts stay.
    ///
    /// - Parameters:
    ///   - present: The key that the backup has; nil if it has none.
    ///   - wanted: The key that it gets.
    ///   - authentication: What the manifest states beside its figures, unless it is authenticated already.
    ///   - willReplace: Gets the verified manifest before anything is written, and may refuse it.
    /// - Returns: The new manifest.
    /// - Throws: `ArchiveError`, with the code `locked` before anything is written.
    func seal(
        from present: SealingKey?, to wanted: SealingKey, stating authentication: ManifestAuthentication,
        willReplace: (BackupManifest) async throws -> Void
    ) async throws -> BackupManifest {
        let former: BackupKeyring? = present.map { BackupKeyring($0, source: id.description) }
        let archive: BackupArchive = BackupArchive(storage: storage, scratch: scratch, keys: former)
        var sealer: ObjectSealer = ObjectSealer(
            keys: BackupKeyring(wanted, source: id.description), former: [former].compactMap(\.self))
        sealer.announcesManifest = true
        let key: ObjectKey = try id.key(of: BackupID.manifestName)
        for object in [key] + (try parts(of: try await archive.manifest(of: id))) {
            try ObjectSealer.requireUnlocked(object, in: storage, until: await storage.keptUntil(object))
        }
        // Only figures that the database confirms are authenticated.
        let manifest: BackupManifest = try await archive.verify(id)
        try await willReplace(manifest)
        let parts: [ObjectKey] = try parts(of: manifest)
        var next: BackupManifest = manifest
        let data: ObjectSealer.Sealed = try await sealer.seal(
            parts[0], in: storage, to: storage, sha256: manifest.stored.sha256)
        (next.stored.name, next.stored.size) = (data.key.components.last ?? "", data.size)
        (next.stored.sha256, next.stored.encryption) = (data.sha256, BackupManifest.Encryption(keyID: data.keyID))
        if var note = manifest.nodeFiles {
            let files: ObjectSealer.Sealed = try await sealer.seal(
                parts[1], in: storage, to: storage, sha256: note.sha256)
            (note.name, note.size, note.sha256) = (files.key.components.last ?? "", files.size, files.sha256)
            next.nodeFileNote = note
        }
        var stated: ManifestAuthentication = authentication
        if let present, try await isAuthenticated(by: present) { stated = manifest.authentication ?? stated }
        try stated.sign(&next, with: wanted)
        // A backup that was deleted meanwhile must not return.
        _ = try await BackupArchive(storage: storage).manifest(of: id)
        try await replace(key, with: next.bytes)
        guard try await BackupArchive(storage: storage).manifest(of: id).stored == next.stored else {
            throw ArchiveError(.storageUnavailable, storage.address(of: key), "the former manifest is still read")
        }
        return next
    }

    private func replace(_ key: ObjectKey, with bytes: [UInt8]) async throws {
        if let storage = storage as? any ReplacingStorage { return try await storage.replace(key, with: bytes) }
        let next: ObjectKey = try id.key(of: BackupID.nextManifestName)
        try await FormWriter.store(bytes, as: next, in: storage, form: StoredForm())
        try await storage.delete(key)
        try await FormWriter.store(bytes, as: key, in: storage, form: StoredForm())
        try await storage.delete(next)
    }
}
