import Archive
import ControllerRuntime
import Members
import Model
import Nodes
import Plans

/// Restores from a snapshot file that a client sends.
extension ClusterRestorer {
    /// Waits until the client has sent the whole file; nil if the cluster needs no file, or if it is complete.
    func awaitSnapshot(
        _ restore: inout ClusterRestoreStatus, _ cluster: inout EtcdCluster, at now: Timestamp
    ) async throws -> Outcome? {
        guard restore.phase == .pending, let snapshot = cluster.spec.restore?.snapshot else { return nil }
        let received = try await services.local.staging.receivedBytes(of: cluster)
        guard received < snapshot.size else { return nil }
        restore.message =
            "received \(ByteCount(received).rounded) of \(ByteCount(snapshot.size).rounded) of \(snapshot.title); if "
            + "\"lodestone restore\" was interrupted, run it again"
        show(restore, in: &cluster, "Receiving", restore.message, at: now)
        return .again(after: .seconds(1), because: "the snapshot is being sent")
    }

    /// Plans the restore of a complete file.
    func choose(
        _ snapshot: SentSnapshotSpec, _ restore: inout ClusterRestoreStatus, _ cluster: EtcdCluster
    ) async throws {
        try await services.local.staging.requireRestoreTool(for: cluster)
        restore.backup = snapshot.title
        restore.fence = restore.fence.isEmpty ? try await services.local.planner.planFence(of: cluster) : restore.fence
        restore.phase = .fetching
        restore.failures = 0
        restore.message = "verifying \(snapshot.title)"
        services.events.normal(cluster, "RestoreBegun", restore.message)
    }
}

extension RestoreWork {
    /// Verifies the file that the client sent, and reads its figures.
    func takeSnapshot(_ snapshot: SentSnapshotSpec, _ report: @escaping Report) async throws -> RestoreResult {
        report(0, "verifying \(snapshot.title)")
        let version = try await services.local.hosts.version(for: cluster)
        let staged = try await services.local.staging.stage(
            .sent(
                SnapshotSource.SentFile(
                    name: snapshot.title, sha256: snapshot.sha256, etcdVersion: version,
                    revisionBump: cluster.spec.restore?.revisionBump ?? 0)), for: cluster)
        if let old = staged.clusterVersion.flatMap({ EtcdVersion($0) }), let new = EtcdVersion(version),
            (new.major, new.minor) < (old.major, old.minor)
        {
            throw RestoreFailure(
                "VersionTooOld",
                "\(snapshot.title) is from a cluster of etcd \(old.major).\(old.minor), whose data etcd \(new) cannot "
                    + "read; create a new EtcdCluster with spec.version \(old.major).\(old.minor) or newer",
                .over)
        }
        try requireLogin(staged.users, of: snapshot.title)
        return RestoreResult(
            seed: DataFigures(staged.figures, etcdVersion: version), replayed: DataFigures(staged.bumped))
    }
}
