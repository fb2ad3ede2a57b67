public import Model

/// The URLs and clusters to which no connection for a record may lead, whatever its members advertise.
public struct BarredAddresses: Sendable, Equatable {
    package let contains: @Sendable (_ url: String) -> Bool
    /// Whether the cluster with an ID is barred, at any URL; nil if none is.
    let containsCluster: (@Sendable (_ id: ClusterID) -> Bool)?

    /// Creates the rule; by default nothing is barred.
    public init(
        urls: @escaping @Sendable (String) -> Bool = { _ in false }, clusters: (@Sendable (ClusterID) -> Bool)? = nil
    ) {
        (contains, containsCluster) = (urls, clusters)
    }

    /// All rules are equal: a rule follows other clusters, whose changes must not renew the connections of this one.
    public static func == (_: BarredAddresses, _: BarredAddresses) -> Bool { true }
}
