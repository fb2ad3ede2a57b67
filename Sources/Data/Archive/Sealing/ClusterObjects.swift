package import Model
import Threads

/// The objects with data of one cluster in one storage: databases, node files, segments, rights and undo records.
package struct ClusterObjects: Sendable {
    package let storage: any BackupStorage
    private let namespace: String
    private let name: String
    /// The etcd cluster ID of each incarnation.
    private let owners: [String: String]
    /// The backups whose own spec names another Secret, by name; they keep their keys.
    package var foreign: Set<String> = []

    /// Describes the objects of the incarnations in `owners`, and of the histories that have followed them.
    ///
    /// Another cluster of the same name may use the same storage, so no other incarnation is touched.
    package init(in storage: any BackupStorage, namespace: String, name: String, owners: [String: String]) {
        (self.storage, self.namespace, self.name, self.owners) = (storage, namespace, name, owners)
    }

    /// Finds what can be read without a key, and with `keys` also an object that has a former one.
    ///
    /// - Throws: `ArchiveError` if the storage cannot be listed.
    package func exposure(keys: BackupKeyring? = nil) async throws -> Exposure {
        try await BlockingTask.run {
            var exposure: Exposure = Exposure(in: storage.location)
            var search: FormerKeySearch? = keys.map { FormerKeySearch(self, keys: $0) }
            var (object, version): (StoredObject?, FormerVersion?) = (nil, nil)
            var plain: Set<Int> = []
            try await storage.scan(below: try ObjectKey([namespace, name]), .all) { found in
                guard owner(of: found.key) != nil else { return }
                search?.add(found, version: nil)
                guard Self.isPlain(found.key) else { return }
                plain.insert(found.key.hashValue)
                if object.map({ $0.modified < found.modified }) ?? true { object = found }
            }
            exposure.objects = plain.count
            do {
                try await scanFormerVersions { found in
                    search?.add(found.object, version: found)
                    // A listing shows a deleted object while its lock holds.
                    guard Self.isPlain(found.object.key), !plain.contains(found.object.key.hashValue) else { return }
                    exposure.versions += 1
                    if version.map({ $0.object.modified < found.object.modified }) ?? true { version = found }
                }
            } catch let error as ArchiveError {
                exposure.doubt = "\(error)"
            }
            // The lock only explains why a sealing has left something.
            if let object {
                exposure.newest = storage.address(of: object.key)
                exposure.lockedUntil = try? await storage.keptUntil(object.key)
            } else if let version {
                exposure.newest = storage.address(of: version.object.key)
                exposure.lockedUntil = try? await (storage as? any VersionedStorage)?.keptUntil(version)
            }
            try await search?.run(into: &exposure)
            return exposure
        }
    }

    /// Whether an object has data of the cluster, unlike a manifest or a claim.
    static func hasData(_ key: ObjectKey) -> Bool {
        guard let name = key.components.last else { return false }
        if key.components.count == 4 { return UndoArchive.id(of: key) != nil || RightsArchive.Entry(key) != nil }
        // A damaged segment lies in a directory beside the log.
        return key.components.count == 5
            && (LogSegmentName(objectName: name) != nil || VersionChoice.manifest(of: name) != nil)
    }

    static func isPlain(_ key: ObjectKey) -> Bool { hasData(key) && !ObjectSealer.isSealed(key) }

    /// Whether an object is encrypted, and should have the current key.
    func followsKey(_ key: ObjectKey) -> Bool {
        Self.hasData(key) && ObjectSealer.isSealed(key) && !foreign.contains(key.directory.last ?? "")
    }

    func choices(keys: BackupKeyring) -> HistoryChoices {
        HistoryChoices(of: name, namespace: namespace, in: storage, keys: keys)
    }

    /// The keys of all objects, and from the same listing the backups and logs as a reader finds them.
    func listing(by trust: StorageTrust) async throws -> (all: [ObjectKey], read: BackupListing) {
        let listed: [StoredObject] = try await storage.list(below: try ObjectKey([namespace, name]))
        let reader: BackupManifestReader = BackupManifestReader(storage: storage, trust: trust)
        return (
            listed.map(\.key).filter { owner(of: $0) != nil }, try await reader.completing(BackupListing(of: listed))
        )
    }

    /// All objects, also manifests and claims.
    func all() async throws -> [StoredObject] {
        try await storage.list(below: try ObjectKey([namespace, name])).filter { owner(of: $0.key) != nil }
    }

    func scanFormerVersions(_ take: (FormerVersion) async throws -> Void) async throws {
        try await (storage as? any VersionedStorage)?.scanFormerVersions(below: try ObjectKey([namespace, name])) {
            if owner(of: $0.object.key) != nil, Self.hasData($0.object.key) { try await take($0) }
        }
    }

    /// The incarnation of an object, with its etcd cluster ID; nil if it is not one of this cluster.
    func owner(of key: ObjectKey) -> (incarnation: ClusterIncarnation, clusterID: String)? {
        guard key.components.count > 3 else { return nil }
        let token: String = key.components[2]
        guard let id = owners[token] ?? owners.first(where: { token.hasPrefix($0.key + "-") })?.value else {
            return nil
        }
        return (ClusterIncarnation(namespace: namespace, name: name, incarnation: token), id)
    }
}
