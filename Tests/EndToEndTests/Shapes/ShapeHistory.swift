import Etcd
import TestSupport

/// The cluster `source` with a backup and a change log, and three of its states as etcd has shown them.
struct ShapeHistory: Sendable {
    let source: EtcdClient
    /// The state of the backup `first`.
    let backedUp: ClusterContent
    /// The state before the deletions, which needs the log.
    let filled: ClusterContent
    let latest: ClusterContent

    init(in rig: ShapeRig) async throws {
        source = try await rig.create("source", backups: true)
        try await rig.succeed(["wait", "ec/source", "--for", "condition=BackupReady", "--timeout", "120s"])
        let log = rig.log(of: "source")
        backedUp = try await rig.write(to: source, catchUp: log) { $0.filling(0) }
        try await rig.succeed(["backup", "source", "--name", "first"])
        filled = try await rig.write(to: source, catchUp: log) { $0.filling(1) }
        latest = try await rig.write(to: source, catchUp: log) { $0.removal(1) }
    }

    /// The options that name the state ``filled``.
    var beforeDeletions: [String] { ["--at-revision", "\(filled.revision)"] }
}
