public import Etcd
public import Model
public import Transport

/// How to reach the members of one cluster.
public struct ClusterTarget: Sendable, Equatable {
    /// A member that Lodestone runs, and therefore knows in advance.
    public struct KnownMember: Sendable, Equatable {
        public var name: String
        /// The client URL.
        public var endpoint: String
        /// The peer URL, by which a member is recognized before its first start; empty if it is unknown.
        public var peerURL: String

        public init(name: String, endpoint: String, peerURL: String = "") {
            self.name = name
            self.endpoint = endpoint
            self.peerURL = peerURL
        }
    }

    /// One run of a member, as its record knows it.
    package struct MemberProcess: Sendable, Hashable {
        package let member: String
        package let pid: Int64?
    }

    /// The members that should accept connections with and without TLS, and whose etcd may fail at that.
    package var bothWays: [MemberProcess] = []
    /// Client URLs from which the member list is read.
    public var endpoints: [String]
    /// The client URLs to use in place of advertised ones.
    public var endpointMap: [String: String]
    /// URLs at which members serve `/metrics`, if their client ports do not.
    public var metricsURLs: [String] = []
    /// Whether nodes have not joined since a recovery, so that the member list can grow at any time.
    package var awaitsNodes: Bool = false
    /// The certificates for TLS; nil for connections without TLS.
    public var tls: TLSOptions?
    /// The user for requests; nil if none is needed.
    public var credentials: EtcdCredentials?
    /// The members known in advance; they are probed even if no member list contains them.
    public var knownMembers: [KnownMember]
    /// The voting members of an Imported cluster when it was last observed; they are asked if no endpoint answers for it.
    public var lastMembers: [KnownMember] = []
    /// Whether the spec has changed since; the endpoints are then probed if nothing answers, not the last members.
    public var isEdited: Bool = false
    /// The members of `spec.learners`, which are kept apart from the others.
    public var learners: [KnownMember] = []
    /// The quota of the database, at which etcd rejects writes; nil if it is unknown.
    public var quota: ByteCount?
    /// The largest lag of a member in raft entries that the consistency inspection accepts.
    public var lagLimit: Int64 = InspectionThresholds().lag
    /// The time of a linearizable read above which a member is slow.
    public var slowLimit: Duration = InspectionThresholds().slowProbe
    /// The longest time for which one call may hold a member.
    public var holdLimit: Duration = HoldRule.standardLimit
    /// The namespace and name of the record, under which held time is recorded; empty if it is not shown.
    public var name: String = ""
    /// The ID of the cluster that the record is for; nil while it is unknown.
    public var expectedClusterID: ClusterID?
    /// The URLs that belong to clusters which the record may not reach.
    public var barred: BarredAddresses = BarredAddresses()

    public init(
        endpoints: [String], endpointMap: [String: String] = [:], tls: TLSOptions? = nil,
        credentials: EtcdCredentials? = nil, knownMembers: [KnownMember] = [], quota: ByteCount? = nil
    ) {
        self.endpoints = endpoints
        self.endpointMap = endpointMap
        self.tls = tls
        self.credentials = credentials
        self.knownMembers = knownMembers
        self.quota = quota
    }

    /// The URL to use for an advertised one.
    func reachable(_ advertised: String) -> String {
        endpointMap[advertised] ?? advertised
    }
}

public struct DialledMember: Sendable {
    /// The name; the URL if the name is unknown.
    public var name: String
    /// The member ID, if a member list contains it.
    public var id: MemberID?
    /// Whether the member is a learner, which does not vote.
    public var isLearner: Bool
    /// The client URL.
    public var endpoint: String
    /// The peer URLs, if a member list contains them.
    public var peerURLs: [String]
    /// The client; nil if the URL is invalid.
    public var client: EtcdClient?
}
