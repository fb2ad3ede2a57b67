package import Model

/// The result of listing a backup location.
public struct BackupListing: Sendable, Equatable {
    /// A backup that the storage lists, but that is not complete or not readable.
    package struct Unusable: Sendable, Equatable {
        package let id: BackupID
        package let error: ArchiveError
        /// The manifest; nil if it cannot be read.
        package let manifest: BackupManifest?
        /// When its manifest was stored, by the clock of the storage.
        package let modified: Timestamp
    }

    /// The complete backups with a valid manifest, newest first.
    public var backups: [BackupManifest] = []
    package var unusable: [Unusable] = []
    /// All objects below the location.
    package var objects: [StoredObject] = []

    public init() {}

    /// The errors of backups that are not complete or not readable.
    public var unreadable: [ArchiveError] { unusable.map(\.error) }

    /// All manifests that could be read, also those of backups whose data is missing.
    package var manifests: [BackupManifest] { backups + unusable.compactMap(\.manifest) }

    /// The segments of the change log of one incarnation.
    package func segments(of cluster: ClusterIncarnation) -> [LogSegmentName: StoredObject] {
        let place: [String] = [cluster.namespace, cluster.name, cluster.incarnation, ChangeLog.place]
        var segments: [LogSegmentName: StoredObject] = [:]
        for object in objects where object.key.directory.elementsEqual(place) {
            guard let name = object.key.components.last.flatMap({ LogSegmentName(objectName: $0) }) else { continue }
            segments[name] = segments[name] ?? object
        }
        return segments
    }

    /// The objects of each backup, by its name.
    package var objectsByBackup: [String: [StoredObject]] {
        Dictionary(grouping: objects.filter { $0.key.directory.last != ChangeLog.place }) {
            $0.key.directory.last ?? ""
        }
    }
}
