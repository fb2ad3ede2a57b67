import Inspectors
import Model

/// Decides whether users and roles may change now: a pure function of the status of the cluster.
///
/// A member of etcd 3.5 proposes only the hash of a password. A member of 3.4 ignores the hash and stores an empty
/// password, which stays after its upgrade.
enum UserTiming {
    /// The versions that run together during an upgrade, the oldest first; empty if users may change.
    ///
    /// Patch releases of one line store users alike, so an upgrade between them that has stopped or rests delays nothing.
    static func mixedVersions(in status: EtcdClusterStatus) -> [EtcdVersion] {
        let planned = status.members.filter { !$0.peerURL.isEmpty }
        let texts = planned.flatMap { [$0.settings?.version, $0.formerSettings?.version, $0.version] }
        let versions = Set(texts.compactMap { $0.flatMap { EtcdVersion($0) } }).sorted()
        guard let oldest = versions.first, let newest = versions.last, oldest != newest else { return [] }
        let isUnderWay = status.activeRollout?.stopReason.isEmpty ?? false
        return isUnderWay || oldest.line != newest.line ? versions : []
    }

    /// Whether the cluster is an old source that gets its users from the cluster that it follows.
    static func isFollowing(_ cluster: EtcdCluster, by migrations: [EtcdMigration]) -> Bool {
        migrations.contains { $0.spec.sourceRef.name == cluster.metadata.name && $0.status.wayBack?.isActive == true }
    }

    /// Whether a migration may have frozen the cluster.
    ///
    /// The freeze is an alarm, which weakens the permission checks of etcd 3.4 and 3.5. Authentication that is enabled
    /// meanwhile would protect less than the condition says.
    static func isFrozen(_ cluster: EtcdCluster, by migrations: [EtcdMigration]) -> Bool {
        migrations.contains {
            // A completed migration may have frozen an earlier cluster of the same name.
            $0.spec.sourceRef.name == cluster.metadata.name && $0.isSourceFrozen
                && ["", cluster.status.clusterID].contains($0.status.sourceClusterID)
                || $0.keepsFrozen(afterRollback: cluster.metadata.name, in: cluster.metadata.namespace)
        }
    }
}
