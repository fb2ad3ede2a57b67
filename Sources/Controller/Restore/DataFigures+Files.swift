import Archive
import Model

extension DataFigures {
    init(_ manifest: BackupManifest) {
        self.init(manifest.content, size: manifest.file.size, manifest.etcdVersion)
    }

    /// The figures of a snapshot; nil if there is none.
    init?(_ snapshot: SnapshotFigures?, etcdVersion: String? = nil) {
        guard let snapshot else { return nil }
        self.init(snapshot.content, size: snapshot.size, etcdVersion)
    }

    private init(_ content: BackupManifest.Content, size bytes: Int64, _ version: String?) {
        self.init()
        (revision, compactRevision, hashKV) = (content.revision, content.compactRevision, content.hashKV)
        (keys, leases, authEnabled) = (content.liveKeys, content.leases, content.authEnabled)
        (size, etcdVersion) = (bytes, version)
    }
}
