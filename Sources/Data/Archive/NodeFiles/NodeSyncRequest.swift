import Crypto
package import Model

/// What a node sends to the controller at each sync.
package struct NodeSyncRequest: Structure {
    package var node: NodeFileSet = NodeFileSet()
    package var lineage: [String] = []
    package var certificates: [String: String] = [:]

    package init() {}

    package static let fields: [Field<NodeSyncRequest>] = [
        Field("node", \.node, "The node; without files unless the backups keep them.", required: true),
        Field("lineage", \.lineage, "The IDs of the clusters whose data the node had, oldest first.", .atMost(16)),
        Field("certificates", \.certificates, "The texts of ca.crt, tls.crt and tls.key for clients of etcd."),
    ]
}

extension NodeFileSet {
    /// The name of the node's member; empty if it runs none.
    package var memberName: String { dataDirectory == nil ? "" : node }

    /// A short text that changes with the content, but not when a file is written again with the same bytes.
    package var contentDigest: String {
        var timeless: NodeFileSet = self
        for index in files.indices { timeless.files[index].modified = 0 }
        return String(Hex.encode(SHA256.hash(timeless.encoded.jsonBytes)).prefix(16))
    }

    /// Whether these are the files of the node that was linked under a name.
    package func isOf(_ name: String) -> Bool {
        node == name
            || ["k3s", "rke2"].contains(distribution)
                && ClusterNode.withoutSuffix(node) == ClusterNode.withoutSuffix(name)
    }
}
