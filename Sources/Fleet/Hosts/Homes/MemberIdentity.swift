import Model

/// The owner of a home directory: one member of one incarnation of a cluster.
public struct MemberIdentity: Sendable, Hashable, CustomStringConvertible {
    /// The cluster as `namespace/name`.
    public var cluster: String
    /// The uid of the cluster's record.
    ///
    /// A new record with the same name has another uid.
    public var clusterUID: String
    /// The incarnation of the cluster.
    ///
    /// It changes when the cluster is created again; etcd gets it as `--initial-cluster-token`.
    public var incarnation: String
    /// The name of the member, unique in the cluster.
    ///
    /// etcd gets it as `--name`.
    public var member: String

    public init(cluster: String, clusterUID: String, incarnation: String, member: String) {
        self.cluster = cluster
        self.clusterUID = clusterUID
        self.incarnation = incarnation
        self.member = member
    }

    /// The member with its cluster: `orders-0 of team/orders`.
    public var description: String { "\(member) of \(cluster)" }

    /// The member with uid and incarnation, to distinguish members of the same name.
    var longDescription: String { "\(member) of \(cluster) (uid \(clusterUID), incarnation \(incarnation))" }

    /// The namespace and name of the cluster's record, for commands in remedies.
    var record: ObjectMeta {
        let parts = cluster.split(separator: "/").map(String.init)
        return ObjectMeta(name: parts.last ?? "", namespace: parts.count > 1 ? parts[0] : "")
    }

    /// The remedy for a member with lost or damaged data.
    var recovery: String {
        let name = record.name
        return "The controller replaces it if the other members serve and spec.repair is Automatic. If no quorum is "
            + "left, run \(record.command("recover \(name)"))."
    }
}
