import Inspectors
import Model

extension StandbyCopy {
    /// What the records show of a standby that has followed a cluster up to a revision.
    static func following(_ id: ClusterID, upTo revision: Int64) -> [StandbyCopy] {
        var (cluster, migration) = (EtcdCluster(), EtcdMigration())
        (cluster.metadata.name, cluster.status.clusterID) = ("prod", id.text)
        (migration.spec.sourceRef.name, migration.spec.destinationRef.name) = ("prod", "spare")
        (migration.status.phase, migration.status.sourceClusterID) = (.replaying, id.text)
        migration.status.applied = revision
        return all(of: cluster, among: [migration])
    }
}
