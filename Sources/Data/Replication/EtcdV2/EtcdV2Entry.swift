internal import Etcd
internal import Model

/// A node of the v2 store with its effective expiration time.
struct EtcdV2Entry: Sendable {
    /// The node, without its children.
    let node: EtcdV2Node
    /// When the node expires: its own time or that of a parent directory, whichever is earlier.
    let expiration: Timestamp?

    var path: EtcdV2Path { node.path }
}
