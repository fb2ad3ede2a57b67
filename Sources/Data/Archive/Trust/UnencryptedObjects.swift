import Model

/// Decides which unencrypted objects can be from the time before a cluster had its key.
///
/// Those count, although nothing proves them. Any other one was put there by someone else, or encryption was turned off,
/// and only a person or a record can tell which.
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
        closing = encrypted.filter {
            authenticated.contains($0.id) && ManifestAuthentication(of: $0)?.precedesUnencrypted == false
        }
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

    /// The same for the segments of one incarnation.
    ///
    /// A segment that was being stored when the key was added can begin before the first encrypted backup and end after it.
    func rejected(in segments: SegmentIndex, of cluster: ClusterIncarnation) -> [SegmentIndex.Element] {
        func revisions(_ backups: [BackupManifest]) -> [Int64] {
            backups.filter { $0.id.cluster == cluster }.map { max($0.content.revision, $0.replaced?.log ?? 0) }
        }
        // A sealing that was interrupted has encrypted some segments, and no backup yet.
        guard expectsEncryption, let backedUp = revisions(encrypted).max() else { return [] }
        let closed: Int64 = revisions(closing).min() ?? .max
        let newest: Int64 = max(backedUp, segments.encryptedEnd ?? 0)
        return segments.unencrypted { $0.after >= closed || $0.through > newest }
    }
}
