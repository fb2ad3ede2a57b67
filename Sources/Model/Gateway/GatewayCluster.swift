public struct GatewayCluster: Structure {
    public var name: String = ""
    /// Its ID in hexadecimal; a member that answers with another one gets no requests.
    ///
    /// Empty if it is not known.
    public var clusterID: String = ""
    /// Counts the changes of the cluster behind the gateway.
    ///
    /// An instance keeps its cluster if a configuration has a lower epoch, so that a late call cannot send clients back.
    public var epoch: Int64 = 0
    /// Whether the cluster has the revisions of the one before; if not, watches end as compacted at the change.
    public var continuesHistory: Bool = false
    public var members: [GatewayMember] = []
    /// The certificate for clients without a user of their own; it has no common name.
    ///
    /// Nil without TLS.
    public var tls: GatewayCertificate?
    public var users: [String: GatewayCertificate] = [:]
    /// The host name in the members' certificates; empty if it is the host of their URLs.
    public var serverName: String = ""
    public var skipsVerification: Bool = false
    /// The certificate with which an instance asks members for their status; no call of a client uses it.
    public var probe: GatewayCertificate?
    /// The user with which an instance asks members for their status; empty if it does not log in.
    public var probeUser: String = ""
    public var probePassword: String = ""
    public var hasUsers: Bool = false
    /// The quota of the database; nil if it is not known.
    public var quota: ByteCount?

    public init() {}

    public static let fields: [Field<GatewayCluster>] = [
        Field("name", \.name, "The name of the cluster's record."),
        Field("clusterID", \.clusterID, "The ID of the cluster."),
        Field("epoch", \.epoch, "Counts the changes of the cluster behind the gateway."),
        Field("continuesHistory", \.continuesHistory, "Whether the cluster has the revisions of the one before."),
        Field("members", \.members, "The voting members."),
        Field("tls", \.tls, "The certificate for clients without a user of their own."),
        Field("users", \.users, "The certificates for clients that etcd knows by their common name."),
        Field("serverName", \.serverName, "The host name in the members' certificates."),
        Field("skipsVerification", \.skipsVerification, "Whether any certificate of a member is accepted."),
        Field("probe", \.probe, "The certificate with which an instance asks members for their status."),
        Field("probeUser", \.probeUser, "The user with which an instance asks members for their status."),
        Field("probePassword", \.probePassword, "The password of that user."),
        Field("hasUsers", \.hasUsers, "Whether etcd's authentication is enabled."),
        Field("quota", \.quota, "The quota of the database."),
    ]
}

public struct GatewayMember: Structure {
    public var name: String = ""
    /// Its client URL; the host may be a DNS name.
    public var endpoint: String = ""

    public init() {}

    public init(name: String, endpoint: String) { (self.name, self.endpoint) = (name, endpoint) }

    public static let fields: [Field<GatewayMember>] = [
        Field("name", \.name, "The name of the member."),
        Field("endpoint", \.endpoint, "The client URL of the member.", required: true),
    ]
}
