import Archive
import Model
import Plans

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

extension ClusterRestoreStatus {
    /// The figures that every restored member must have.
    var figures: RestoredDatabase.Figures {
        RestoredDatabase.Figures(
            revision: revision ?? 0, compactRevision: compactRevision, liveKeys: keys ?? 0, leases: leases ?? 0,
            authEnabled: authEnabled, hashKV: hashKV ?? 0, etcdVersion: etcdVersion)
    }
}
