package import Etcd
package import Model

/// Some keys of a cluster at a point in the past, with their values.
package struct PastContent: Sendable {
    /// The state that was read.
    package var source: PastSource
    /// The keys, in their order in etcd.
    package var keys: [KeyValue]
}
