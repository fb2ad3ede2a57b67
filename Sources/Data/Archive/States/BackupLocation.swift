package import Model

/// A place in a storage that a person names: one backup, or a directory above it, also a copy of one.
package struct BackupLocation: Sendable {
    /// The storage, in which the objects have the keys that they were stored with.
    package let storage: any BackupStorage
    /// The namespace of the cluster's record.
    package let namespace: String
    /// The name of the cluster's record.
    package let cluster: String
    /// The incarnation and the backup, as far as the place names them.
    package let point: PastPoint

    /// Finds out what a place contains.
    ///
    /// - Parameters:
    ///   - names: The path of the place.
    ///   - cluster: The name of the wanted cluster; nil if the place has only one.
    ///   - namespace: Its namespace; nil if the name is enough.
    ///   - open: Opens a path as a storage.
    /// - Throws: `ArchiveError`.
    package init(
        _ names: [String], cluster: String?, namespace: String?, open: ([String]) throws -> any BackupStorage
    ) async throws {
        let place = try open(names)
        let keys = try await place.list(below: try ObjectKey([]), .withoutSegments).map(\.key)
            .filter { BackupID.isManifest($0) && $0.components.count <= 5 }
        // One readable manifest for each cluster shows the names that the path may have lost.
        let depth = keys.map(\.directory.count).min() ?? 0
        var found: [BackupID] = []
        var failure: ArchiveError?
        let groups = Dictionary(grouping: keys.filter { $0.directory.count == depth }) { $0.directory.dropLast(2) }
        for group in groups.values {
            do {
                found.append(try await Self.anyBackup(among: group, in: place))
            } catch let error as ArchiveError {
                failure = error
            }
        }
        // A cluster that cannot be read may be the wanted one.
        if let failure, !found.contains(where: { $0.cluster.name == cluster }) { throw failure }
        if found.isEmpty, let remedy = await place.remedyForDeleted() {
            throw ArchiveError(.notFound, place.location, "it shows no backup", remedy: remedy)
        }
        let id = try Self.choose(among: found, cluster, namespace, in: place.location)
        let above = Array(try id.key().components.dropLast(depth))
        storage =
            names.suffix(above.count).elementsEqual(above)
            ? try open(names.dropLast(above.count)) : CopiedPart(place: place, above: above)
        (self.namespace, self.cluster) = (id.cluster.namespace, id.cluster.name)
        point = PastPoint(backup: depth == 0 ? id.name : nil, incarnation: depth <= 1 ? id.cluster.incarnation : nil)
    }

    /// Reads one of the manifests of a cluster; old ones may be archived, or encrypted with a retired key of the storage.
    private static func anyBackup(among keys: [ObjectKey], in place: any BackupStorage) async throws -> BackupID {
        var failure: ArchiveError?
        for key in keys.sorted(by: { $0.directory.last ?? "" > $1.directory.last ?? "" }) {
            do {
                let subject = place.address(of: key)
                let bytes = try await place.read(key).collect(upTo: BackupManifest.sizeLimit, of: subject)
                return try ManifestDocument(bytes: bytes, subject: subject).manifest.id
            } catch let error as ArchiveError {
                failure = failure ?? error
            }
        }
        throw failure ?? ArchiveError(.notFound, place.location, "it contains no backup")
    }

    private static func choose(
        among found: [BackupID], _ cluster: String?, _ namespace: String?, in place: String
    ) throws(ArchiveError) -> BackupID {
        let fitting = found.filter {
            $0.cluster.name == cluster ?? $0.cluster.name && $0.cluster.namespace == namespace ?? $0.cluster.namespace
        }
        if fitting.count == 1 { return fitting[0] }
        let list = found.map { "\($0.cluster.namespace)/\($0.cluster.name)" }.sorted().joined(separator: ", ")
        throw ArchiveError(
            .notFound, place, found.isEmpty ? "it contains no backup" : "it contains backups of \(list)",
            remedy: found.isEmpty
                ? "use the location that `lodestone backup` prints, or a directory above it"
                : "use the location of the wanted cluster")
    }
}

/// A part of a storage that was copied to another place, and is only read there.
private struct CopiedPart: BackupStorage {
    let place: any BackupStorage
    /// The first names of all keys, which the copy does not have.
    let above: [String]

    var location: String { place.location }

    func address(of key: ObjectKey) -> String { place.address(of: (try? inner(key)) ?? key) }

    func read(_ key: ObjectKey) async throws -> ByteStream { try await place.read(try inner(key)) }

    func localPath(of key: ObjectKey) async throws -> String? { try await place.localPath(of: try inner(key)) }

    func list(below prefix: ObjectKey) async throws -> [StoredObject] {
        try await place.list(below: try ObjectKey([])).map {
            StoredObject(key: try ObjectKey(above + $0.key.components), byteCount: $0.byteCount, modified: $0.modified)
        }.filter { $0.key.isBelow(prefix) }
    }

    func stage(_ key: ObjectKey) async throws -> StagingFile { throw refusal }
    func publish(_ file: StagingFile, as key: ObjectKey) async throws -> StoredObject { throw refusal }
    func delete(_ key: ObjectKey) async throws { throw refusal }
    func removeLeftovers(below prefix: ObjectKey) async throws -> Int { 0 }

    private var refusal: ArchiveError { ArchiveError(.accessDenied, location, "a copy of backups is only read") }

    private func inner(_ key: ObjectKey) throws(ArchiveError) -> ObjectKey {
        guard key.components.starts(with: above) else {
            throw ArchiveError(.notFound, "\(key)", "it is not in \(location)")
        }
        return try ObjectKey(Array(key.components.dropFirst(above.count)))
    }
}
