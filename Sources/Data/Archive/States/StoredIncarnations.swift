package import Model
import Threads

/// Finds the incarnations of a cluster that have backups in a storage; it needs no key and writes nothing.
package enum StoredIncarnations {
    /// An incarnation, with the newest of its manifests that can be read.
    package struct Found: Sendable {
        package var incarnation: StoredIncarnation
        package var manifest: BackupManifest?
    }

    /// How many manifests of one incarnation are tried.
    private static let mostManifests: Int = 3
    /// How many writes show the pace of a cluster.
    private static let mostWrites: Int = 10

    /// Lists the folder of a cluster; a backup counts even if it is damaged or withdrawn.
    ///
    /// - Throws: `ArchiveError` if the storage does not answer, or if a known directory has vanished.
    package static func read(of cluster: String, namespace: String, in storage: any BackupStorage) async throws
        -> [Found]
    {
        try await BlockingTask.run {
            try storage.requireMount(below: try ObjectKey([namespace, cluster]))
            let listing: BackupListing = try await BackupListing(
                below: try ObjectKey([namespace, cluster]), .all, in: storage)
            let backups: [BackupDirectory] = BackupDirectory.all(among: listing.objects).filter(\.hasManifest)
            var all: [Found] = []
            for (id, own) in Dictionary(grouping: backups, by: \.id.cluster) {
                guard let first = own.first, let last = own.last else { continue }
                let manifest: BackupManifest? = try await newestManifest(of: own, in: storage)
                let log: SegmentIndex = listing.log(of: id).segments
                let logged: [Timestamp] = log.suffix(mostWrites).map(\.object.modified)
                var incarnation: StoredIncarnation = StoredIncarnation(
                    id.incarnation, period: first.created...last.created)
                incarnation.backups = own.count
                incarnation.revision = max(manifest?.content.revision ?? 0, log.end ?? 0)
                incarnation.firstStored = first.modified
                incarnation.lastSegment = logged.max()
                incarnation.writes = Array((logged + own.map(\.modified)).sorted().suffix(mostWrites))
                incarnation.isRetired = RetirementMark.isSet(for: id.incarnation, among: listing.objects.map(\.key))
                all.append(Found(incarnation: incarnation, manifest: manifest))
            }
            return all.sorted { $0.incarnation.name < $1.incarnation.name }
        }
    }

    private static func newestManifest(of backups: [BackupDirectory], in storage: any BackupStorage)
        async throws(ArchiveError) -> BackupManifest?
    {
        for backup in backups.suffix(mostManifests).reversed() {
            do {
                return try await BackupManifestReader(storage: storage).read(backup.id)
            } catch {
                if error.isRetryable { throw error }
            }
        }
        return nil
    }
}
