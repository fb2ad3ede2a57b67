import Model

/// Reads the manifests of backups, and authenticates those whose keys the reader has.
struct BackupManifestReader: Sendable {
    /// A manifest, and whether a key has proven it.
    typealias Reading = (manifest: BackupManifest, isAuthenticated: Bool)

    let storage: any BackupStorage
    var trust: StorageTrust = StorageTrust(keys: nil)
    var memory: StorageMemory?

    private static let atOnce: Int = 8

    /// Adds the backups to a listing of objects: all, or those whose manifests are given.
    func completing(_ objects: BackupListing, only wanted: [StoredObject]? = nil) async throws -> BackupListing {
        var listing: BackupListing = objects
        let sizes: [ObjectKey: Int] = Dictionary(objects.objects.map { ($0.key, $0.byteCount) }) { first, _ in first }
        let listed: [StoredObject] = wanted ?? BackupID.manifests(among: objects.objects)
        let results: [ObjectKey: Result<Reading, ArchiveError>] = await read(listed)
        try Task.checkCancellation()
        let readings: [Reading] = listed.compactMap { try? results[$0.key]?.get() }
        var manifests: [BackupManifest] = readings.map(\.manifest)
        listing.proof = ListingProof(
            judging: &manifests, &listing.logs,
            authenticated: Set(readings.filter(\.isAuthenticated).map(\.manifest.id)),
            objects: objects.objects.map(\.key), by: trust)
        let counting: [BackupID: BackupManifest] = Dictionary(manifests.map { ($0.id, $0) }) { first, _ in first }
        for object in listed {
            guard let id = BackupID(objectKey: object.key), let result = results[object.key] else { continue }
            do throws(ArchiveError) {
                _ = try result.get()
                guard let manifest = counting[id] else { continue }
                guard !manifest.isWithdrawn else {
                    listing.withdrawn.append(manifest)
                    continue
                }
                try BackupArchive.requireData(of: manifest, id, sizes)
                listing.backups.append(manifest)
            } catch {
                // The backup was deleted after the listing started. All other errors are reported.
                guard error.code != .notFound else { continue }
                listing.unusable.append(
                    BackupListing.Unusable(id: id, error: error, manifest: counting[id], modified: object.modified))
            }
        }
        listing.clearFalseReplacements()
        listing.backups.sort { $1.isOlder(than: $0) }
        return listing
    }

    private func read(_ listed: [StoredObject]) async -> [ObjectKey: Result<Reading, ArchiveError>] {
        await withTaskGroup(of: (ObjectKey, Result<Reading, ArchiveError>).self) { group in
            var results: [ObjectKey: Result<Reading, ArchiveError>] = [:]
            for (index, object) in listed.enumerated() {
                guard let id = BackupID(objectKey: object.key) else { continue }
                if index >= Self.atOnce, let (key, result) = await group.next() { results[key] = result }
                // The newest one is always read, which shows whether the storage still delivers.
                let known: StoredObject? = index == listed.count - 1 ? nil : object
                group.addTask { (object.key, await result(of: id, listedAs: known)) }
            }
            while let (key, result) = await group.next() { results[key] = result }
            return results
        }
    }

    private func result(of id: BackupID, listedAs object: StoredObject?) async -> Result<Reading, ArchiveError> {
        do {
            return .success(try await reading(of: id, listedAs: object))
        } catch {
            return .failure(error)
        }
    }

    /// The manifest of a backup.
    func read(_ id: BackupID) async throws(ArchiveError) -> BackupManifest { try await reading(of: id).manifest }

    /// The same with its proof; only a manifest that is `listedAs` an object can come from the memory.
    func reading(of id: BackupID, listedAs object: StoredObject? = nil) async throws(ArchiveError) -> Reading {
        if let object, let known = memory?.manifest(object, in: storage) { return try reading(known, of: id) }
        let bytes: [UInt8]
        do {
            bytes = try await self.bytes(of: id)
        } catch let error as ArchiveError {
            guard error.code == .notFound else { throw error }
            throw ArchiveError(.notFound, id.description, "it does not exist in \(storage.location)")
        } catch {
            throw ArchiveError(.storageUnavailable, id.description, "the manifest cannot be read: \(error)")
        }
        let found: Reading = try reading(bytes, of: id)
        if let object { memory?.noteManifest(bytes, of: object, in: storage) }
        return found
    }

    private func reading(_ bytes: [UInt8], of id: BackupID) throws(ArchiveError) -> Reading {
        let document: ManifestDocument = try ManifestDocument(bytes: bytes, subject: id.description)
        let manifest: BackupManifest = document.manifest
        guard manifest.id == id else {
            throw ArchiveError(.invalidManifest, id.description, "the manifest belongs to \(manifest.id)")
        }
        return (manifest, try ManifestAuthentication.proves(document, keys: trust.keys, subject: id.description))
    }

    private func bytes(of id: BackupID) async throws -> [UInt8] {
        func read(_ name: String) async throws -> [UInt8] {
            try await storage.read(try id.key(of: name)).collect(upTo: BackupManifest.sizeLimit, of: id.description)
        }
        do {
            return try await read(BackupID.manifestName)
        } catch let error as ArchiveError where error.code == .notFound && !storage.isBucket {
            // A sealing through rclone was interrupted. Its files can be read as a directory too.
            return try await read(BackupID.nextManifestName)
        }
    }
}
