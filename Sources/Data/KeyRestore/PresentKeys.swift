package import Etcd

/// What a cluster has now, as far as a plan depends on it.
package struct PresentKeys: Sendable {
    /// The keys that the planner asked for and that exist.
    package var keys: [[UInt8]: KeyValue] = [:]
    /// The leases that the planner asked for and that exist.
    package var leases: Set<Int64> = []
    /// The encryptions that the objects below the prefix of a resource have; an empty text stands for none.
    package var encryptions: [[UInt8]: Set<String>] = [:]
    /// The keys that an undo must know because they belong to a Namespace or definition that it may delete.
    package var inhabitants: [[UInt8]] = []

    /// Creates the state of an empty cluster.
    package init() {}
}
