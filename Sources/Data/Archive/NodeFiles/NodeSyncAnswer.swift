package import Etcd
package import Model

/// What the controller answers to the sync of a node.
package struct NodeSyncAnswer: Structure {
    /// A member as a node remembers it.
    package struct Peer: Structure {
        package var name: String = ""
        package var peerURLs: [String] = []
        package var clientURLs: [String] = []

        package init() {}

        package static let fields: [Field<Peer>] = [
            Field("name", \.name, "The name of the member."),
            Field("peerURLs", \.peerURLs, "Its URLs for other members."),
            Field("clientURLs", \.clientURLs, "Its URLs for clients."),
        ]

        /// The members that have started, by name.
        package static func list(of members: [EtcdMember]) -> [Peer] {
            members.filter { !$0.name.isEmpty }.sorted { ($0.name, $0.id) < ($1.name, $1.id) }.map { member in
                var peer: Peer = Peer()
                (peer.name, peer.peerURLs, peer.clientURLs) = (member.name, member.peerURLs, member.clientURLs)
                return peer
            }
        }
    }

    package var changes: [String] = []
    package var problem: String = ""
    package var keepsFiles: Bool = false
    package var members: [Peer] = []
    package var drillVersion: String = ""
    package var installedVersions: [String] = []

    package init() {}

    package static let fields: [Field<NodeSyncAnswer>] = [
        Field("changes", \.changes, "A sentence for each change that the controller has made."),
        Field("problem", \.problem, "Why the controller has not taken the sync, with the remedy."),
        Field("keepsFiles", \.keepsFiles, "Whether the backups keep node files."),
        Field("members", \.members, "The members; none unless the cluster serves all its data and they agree."),
        Field("drillVersion", \.drillVersion, "The version of the node's etcd, if trial restores may use it."),
        Field("installedVersions", \.installedVersions, "The versions that trial restores have."),
    ]
}
