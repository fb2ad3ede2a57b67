/// What the controller knows about one node of an Imported cluster, from the import and from the node's syncs.
///
/// The list is an annotation, because every controller takes syncs and only the leader writes the status.
package struct ClusterNode: Structure {
    package static let key: String = "lodestone.dev/nodes"
    /// How old `syncTime` can be although the node syncs; this saves writes of the record.
    package static let syncPrecision: Duration = .seconds(3600)

    package var name: String = ""
    package var member: String = ""
    package var token: String = ""
    package var syncTime: Timestamp?
    package var files: String = ""
    package var changeTime: Timestamp?
    package var etcdVersion: String = ""
    package var otherClusterID: String = ""

    package init() {}

    package static let fields: [Field<ClusterNode>] = [
        Field("name", \.name, "The name of the node's entry in the Secret with the node files.", required: true),
        Field("member", \.member, "The name of its member; empty if it runs none."),
        Field("token", \.token, "The AccessToken with which it syncs; empty if it has never synced."),
        Field("syncTime", \.syncTime, "When it last sent its files."),
        Field("files", \.files, "The start of a digest of its stored files; empty if none are stored."),
        Field("changeTime", \.changeTime, "When a sync last changed these files."),
        Field("etcdVersion", \.etcdVersion, "The version of etcd that these files are for."),
        Field("otherClusterID", \.otherClusterID, "The cluster of its data, if that is not the record's."),
    ]

    /// Whether this is the node of a member.
    package func runs(_ other: String) -> Bool {
        member.isEmpty ? Self.withoutSuffix(other) == name : member == other
    }

    /// A name without the random suffix that k3s and RKE2 choose whenever a member joins.
    package static func withoutSuffix(_ name: String) -> String {
        name.dropLast(8).hasSuffix("-") && name.suffix(8).allSatisfy(\.isHexDigit) ? String(name.dropLast(9)) : name
    }
}

extension EtcdCluster {
    /// The label of a Secret that an import and the nodes may change; its value is the name of the cluster.
    package static let importLabel: String = "lodestone.dev/imported-for"
    private static let formerIDsKey: String = "lodestone.dev/former-cluster-ids"

    package var nodes: [ClusterNode] {
        get {
            guard let text = metadata.annotations[ClusterNode.key] else { return [] }
            var decoding: Decoding = .ignoringUnknownFields
            return ((try? Value(json: text))?.array ?? []).compactMap { ClusterNode.decode($0, &decoding) }
        }
        set {
            metadata.annotations[ClusterNode.key] =
                newValue.isEmpty ? nil : newValue.sorted { $0.name < $1.name }.encoded.json
        }
    }

    /// The entry of a node; a new one if the record has none.
    package subscript(node name: String) -> ClusterNode {
        get {
            var node: ClusterNode = nodes.first { $0.name == name } ?? ClusterNode()
            node.name = name
            return node
        }
        set { nodes = nodes.filter { $0.name != name } + [newValue] }
    }

    /// The ID of the cluster that the record is for, also before that cluster has answered; empty if it is unknown.
    package var wantedClusterID: String { metadata.annotations[Self.acceptedClusterID] ?? status.clusterID }

    /// The IDs of the clusters that the record has left, oldest first; only a person can accept one of them again.
    package var formerClusterIDs: [String] {
        get {
            (metadata.annotations[Self.formerIDsKey] ?? "").split(separator: ",").map(String.init)
                .filter { $0 != wantedClusterID }
        }
        set { metadata.annotations[Self.formerIDsKey] = newValue.isEmpty ? nil : newValue.joined(separator: ",") }
    }

    /// The command that repairs the member of the machine on which it runs.
    package var nodeRecovery: ShellCommand { metadata.command("recover \(metadata.name) --here") }
}
