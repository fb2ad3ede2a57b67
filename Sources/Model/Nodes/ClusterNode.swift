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
