import Members
package import Services

extension ControllerServices {
    /// Creates a reader of keys, which remembers where the keys of each cluster lie.
    package func makeKeyBrowser() -> KeyBrowser {
        KeyBrowser(store: store, finder: members) { [access] in try await access.target(for: $0) }
    }

    /// Creates a reader of logs, which counts its clients.
    package func makeLogReader() -> MemberLogReader { MemberLogReader(store: store, hosts: local.hosts) }

    /// The receiver of snapshots.
    package var uploads: SnapshotUploads {
        SnapshotUploads(store: store, staging: local.staging, installed: installedEtcd)
    }

    /// The deleted clusters in a quarantine that keeps data for `age`.
    package func deletedClusters(keptFor age: Duration) -> DeletedClusters {
        DeletedClusters(remains: local.remains, age: age)
    }
}
