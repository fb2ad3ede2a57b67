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
    /// The complete backups of doubted members; only a restore that names one uses it, and without the change log.
    package var withdrawn: [BackupManifest] = []
    /// All objects below the location, except those of change logs.
    package var objects: [StoredObject] = []
    var logs: [ClusterIncarnation: LogListing] = [:]
    /// What the keys of the reader have proven, and what is left out for lack of a proof.
    package var proof: ListingProof = ListingProof()

    public init() {}

    /// The errors of backups that are not complete or not readable.
    public var unreadable: [ArchiveError] { unusable.map(\.error) }

    /// All manifests that could be read, also those of backups whose data is missing.
    package var manifests: [BackupManifest] { backups + unusable.compactMap(\.manifest) }

    package func log(of cluster: ClusterIncarnation) -> LogListing { logs[cluster] ?? LogListing() }

    /// What is not authenticated about the state of a backup and some segments, and the ignored marks, as clauses.
    package func warnings(about backup: BackupManifest, followedBy segments: [LogSegmentName]) -> [String] {
        let index: SegmentIndex = log(of: backup.id.cluster).segments
        return proof.warnings(
            about: backup,
            unencrypted: segments.filter { index.object(of: $0).map { !ObjectSealer.isSealed($0.key) } ?? false })
    }

    /// Lists a storage without reading its manifests.
    init(below prefix: ObjectKey, _ scope: ListingScope, in storage: any BackupStorage) async throws {
        var listing: BackupListing = BackupListing()
        try await storage.scan(below: prefix, scope) { listing.add($0) }
        listing.finish()
        self = listing
    }

    /// Sorts objects that are listed already.
    init(of listed: [StoredObject]) {
        for object in listed { add(object) }
        finish()
    }

    private mutating func add(_ object: StoredObject) {
        guard let id = BackupID(objectKey: object.key), id.name == ChangeLog.place else {
            return objects.append(object)
        }
        logs[id.cluster, default: LogListing()].add(object)
    }

    private mutating func finish() {
        for cluster in Array(logs.keys) { logs[cluster]?.finish() }
        objects.sort { $0.key < $1.key }
    }

    /// Corrects the backups that took the higher revisions of a wrong member for a sign that the data was replaced.
    mutating func clearFalseReplacements() {
        for (index, backup) in backups.enumerated() {
            guard var replaced = backup.replaced else { continue }
            if withdrawn.contains(where: { $0.cluster == backup.cluster && $0.content.revision == replaced.backups }) {
                replaced.backups = nil
            }
            if log(of: backup.id.cluster).countingMarks.contains(where: { $0.through == replaced.log }) {
                replaced.log = nil
            }
            backups[index].replaced = replaced == BackupManifest.Replaced() ? nil : replaced
        }
    }

    /// The objects of each backup, by its name.
    package var objectsByBackup: [String: [StoredObject]] {
        Dictionary(grouping: objects) {
            $0.key.directory.last ?? ""
        }
    }
}
