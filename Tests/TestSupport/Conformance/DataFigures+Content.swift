package import Archive
package import Model

extension DataFigures {
    /// The figures that members must have which are created from a staged snapshot.
    package init(of content: BackupManifest.Content, etcdVersion: String) {
        self.init()
        revision = content.revision
        compactRevision = content.compactRevision
        keys = content.liveKeys
        leases = content.leases
        authEnabled = content.authEnabled
        hashKV = content.hashKV
        self.etcdVersion = etcdVersion
    }
}
