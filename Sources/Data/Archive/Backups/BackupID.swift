/// One incarnation of a cluster: deleting and recreating a cluster under the same name starts a new incarnation.
///
/// Each incarnation has its own backup location, so none can overwrite or prune the backups of another.
public struct ClusterIncarnation: Sendable, Hashable, CustomStringConvertible {
    public let namespace: String
    public let name: String
    /// The unique token of this incarnation.
    public let incarnation: String

    public init(namespace: String, name: String, incarnation: String) {
        self.namespace = namespace
        self.name = name
        self.incarnation = incarnation
    }

    /// The cluster and its incarnation, as messages name them.
    public var description: String { "\(namespace)/\(name) (incarnation \(incarnation))" }

    /// The location of the backups.
    func key() throws(ArchiveError) -> ObjectKey {
        try ObjectKey([namespace, name, incarnation])
    }
}

/// The identity of a backup: its cluster and its name.
public struct BackupID: Sendable, Hashable, CustomStringConvertible {
    /// The cluster that was backed up.
    public let cluster: ClusterIncarnation
    public let name: String

    /// The names of the objects that make up a backup.
    static let snapshotName = "snapshot.db"
    static let manifestName = "manifest.json"
    /// The name of a manifest that is about to replace the present one; while it is the only one, it counts.
    static let nextManifestName: String = "manifest.next.json"

    static func isManifest(_ key: ObjectKey) -> Bool { [manifestName, nextManifestName].contains(key.components.last) }

    /// One manifest of each backup in a listing.
    static func manifests(among objects: [StoredObject]) -> [StoredObject] {
        var seen: Set<ArraySlice<String>> = []
        return objects.filter { isManifest($0.key) && seen.insert($0.key.directory).inserted }
    }

    public init(cluster: ClusterIncarnation, name: String) {
        self.cluster = cluster
        self.name = name
    }

    /// Reads the identity from the key of one of the backup's objects; nil if the key has another form.
    init?(objectKey: ObjectKey) {
        let names = objectKey.components
        guard names.count == 5 else { return nil }
        self.init(
            cluster: ClusterIncarnation(namespace: names[0], name: names[1], incarnation: names[2]), name: names[3])
    }

    public var description: String { "backup \(name) of \(cluster)" }

    func key() throws(ArchiveError) -> ObjectKey {
        try cluster.key().appending(name)
    }

    func key(of object: String) throws(ArchiveError) -> ObjectKey {
        try key().appending(object)
    }
}
