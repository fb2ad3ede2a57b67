import Members
public import Model

/// The deleted clusters whose data is still in quarantine.
public struct DeletedClusters: Sendable {
    private let services: ControllerServices
    private let age: Duration

    /// Creates access to the quarantine, which keeps data for `age`.
    public init(_ services: ControllerServices, keptFor age: Duration) {
        self.services = services
        self.age = age
    }

    /// The deleted clusters of a namespace, or of all, the newest first.
    public func all(in namespace: String?) async -> [DeletedCluster] {
        await services.local.remains.deletedClusters().filter { namespace == nil || $0.namespace == namespace }.map {
            cluster in
            var cluster = cluster
            cluster.expirationTime = cluster.deletionTime.map { $0 + age }
            return cluster
        }
    }
}
