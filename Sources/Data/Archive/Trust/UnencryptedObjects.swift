import Model

/// Decides which unencrypted objects can be from the time before a cluster had its key.
///
/// Those count, although nothing proves them. Any other one was put there by someone else, or encryption was turned off,
/// and only a person or a record knows which.
struct UnencryptedObjects {
    /// The encrypted backups since encryption was last known to be off.
    private let encrypted: [BackupManifest]
    /// Those of them whose authentication says that nothing unencrypted follows.
    private let closing: [BackupManifest]
    private let expectsEncryption: Bool

    /// Judges by the manifests of all incarnations; the revisions of one that is in doubt show nothing.
    init(among manifests: [BackupManifest], authenticated: Set<BackupID>, _ trust: StorageTrust) {
        // A record has whole seconds.
        let since: Timestamp? = trust.unencryptedUntil.map { $0 + .seconds(1) }
        encrypted = manifests.filter { manifest in
            let isAfterPause: Bool = since.map { manifest.finished >= $0 } ?? true
            return manifest.stored.encryption != nil && manifest.doubt.isEmpty && isAfterPause
        }
        closing = encrypted.filter { authenticated.contains($0.id) && $0.authentication?.precedesUnencrypted == false }
        expectsEncryption = trust.expectsEncryption
    }

    /// Whether a backup is unencrypted and comes too late for that.
    func rejects(_ backup: BackupManifest) -> Bool {
        func follows(_ other: BackupManifest) -> Bool {
            other.id.cluster == backup.id.cluster ? other.isEarlier(than: backup) : other.finished < backup.finished
        }
        guard expectsEncryption, backup.stored.encryption == nil, !encrypted.isEmpty else { return false }
        return closing.contains(where: follows) || encrypted.allSatisfy(follows)
    }

    /// The same for the segments of one incarnation; one that competes with encrypted ones does not count either.
    ///
    /// The recorder confirms its policy before it stores a segment, so none reaches beyond the first backup with the key.
    func rejected(in log: LogListing, of cluster: ClusterIncarnation) -> [SegmentIndex.Element] {
        func revisions(_ backups: [BackupManifest]) -> [Int64] {
            backups.filter { $0.id.cluster == cluster }.map { max($0.content.revision, $0.replaced?.log ?? 0) }
        }
        // A sealing that was interrupted has encrypted some segments, and no backup yet.
        guard expectsEncryption, let backedUp = revisions(encrypted).max() else { return [] }
        let closed: Int64 = revisions(closing).min() ?? .max
        // A mark must not hide a segment from this rule, because a sealing would then encrypt it.
        let all: [SegmentIndex.Element] = log.all.unencrypted
        guard !all.isEmpty else { return [] }
        let newest: Int64 = log.all.encrypted.map(\.through).reduce(backedUp, max)
        // An interrupted sealing has left a segment beside its successor.
        let successors: Set<LogSegmentName> = Set(log.segments.encrypted)
        let runs: [StorageContents.Segment] = StorageContents.Segment.runs(of: successors.map(\.revisions))
        let withdrawn: Set<ObjectKey> = Set(log.withdrawn.map(\.object.key))
        return all.filter { name, object in
            // What is withdrawn was recorded again, and stays withdrawn after a sealing.
            let competes: Bool =
                !successors.contains(name) && !withdrawn.contains(object.key)
                && runs.contains { $0.after < name.through && name.after < $0.through }
            return name.through > min(closed, newest) || competes
        }
    }
}
