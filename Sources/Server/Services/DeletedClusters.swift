package import Members
public import Model

/// The deleted clusters whose data is still in quarantine.
public struct DeletedClusters: Sendable {
    let remains: RemainsFinder
    /// How long the quarantine keeps data.
    let age: Duration

    package init(remains: RemainsFinder, age: Duration) {
        (self.remains, self.age) = (remains, age)
    }

    /// The deleted clusters of a namespace, or of all, the newest first.
    public func all(in namespace: String?) async -> [DeletedCluster] {
        await remains.deletedClusters().filter { namespace == nil || $0.namespace == namespace }.map {
            cluster in
            var cluster = cluster
            cluster.expirationTime = cluster.deletionTime.map { $0 + age }
            return cluster
        }
    }
}
