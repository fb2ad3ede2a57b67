import Archive
package import Members
public import Model
import Plans
package import Store

/// Receives the snapshots that clients send for new clusters, piece by piece.
///
/// A piece can be sent again, so a client continues after an interruption where the file on this machine ends.
public struct SnapshotUploads: Sendable {
    let store: RecordStore
    let staging: SnapshotStaging
    let installed: InstalledEtcd

    package init(store: RecordStore, staging: SnapshotStaging, installed: InstalledEtcd) {
        (self.store, self.staging, self.installed) = (store, staging, installed)
    }

    /// The etcd versions for new clusters that are installed on this machine.
    public func installedVersions() async -> [String] { await installed.versionsOfFleet() }

    /// Stores the bytes of a snapshot that begin at `offset`.
    public func take(
        _ bytes: [UInt8], at offset: Int64, for name: String, in namespace: String
    ) async -> SnapshotReceipt {
        do {
            guard let cluster = try await store.find(EtcdCluster.self, named: name, in: namespace) else {
                return .unknownCluster
            }
            guard let snapshot = cluster.spec.restore?.snapshot, cluster.metadata.deletionTimestamp == nil else {
                return .refused(
                    "EtcdCluster \"\(name)\" expects no snapshot; set spec.restore.snapshot in a new record")
            }
            let received = try await staging.receivedBytes(of: cluster)
            let end = offset + Int64(bytes.count)
            guard offset >= 0, end <= snapshot.size else {
                return .refused("the snapshot has \(snapshot.size) bytes, and this piece ends at \(end)")
            }
            // The restore needs the whole file before it begins.
            guard cluster.status.restore?.phase ?? .pending == .pending else { return .received(snapshot.size) }
            // The client sends this piece again, or continues after an interruption.
            guard end > received else { return .received(received) }
            guard offset <= received else {
                return .refused("the next piece must begin at \(received), not at \(offset)")
            }
            if offset == 0 {
                try await staging.requireRoom(
                    for: cluster, backupSize: Int(snapshot.size),
                    isReplayed: cluster.spec.restore?.isRewritten ?? false)
            }
            return .received(try await staging.receive(bytes, at: offset, for: cluster))
        } catch {
            return .failed("\(error)")
        }
    }
}
