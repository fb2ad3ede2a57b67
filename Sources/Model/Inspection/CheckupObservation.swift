/// The evidence that all checks of a checkup share, gathered once for each run.
public struct CheckupObservation: Sendable, Equatable {
    /// When the observation ended.
    public var takenAt: Timestamp
    /// The members, each with its own answers.
    public var members: [CheckupMember]
    /// The reason why the list of members may be incomplete; nil if it is complete.
    public var membershipProblem: EvidenceFailure?
    /// The client connections of each member; none unless the members run on Lodestone's machines.
    public var connections: [MemberConnections] = []

    public init(takenAt: Timestamp, members: [CheckupMember], membershipProblem: EvidenceFailure? = nil) {
        self.takenAt = takenAt
        self.members = members
        self.membershipProblem = membershipProblem
    }
}

public struct CheckupMember: Sendable, Equatable {
    /// The name, or the address if the name is unknown.
    public var name: String
    /// The member ID; nil if it is unknown.
    public var id: MemberID?
    /// The URL that the controller connects to.
    public var endpoint: String
    /// Whether the member is a learner, which does not vote.
    public var isLearner: Bool
    /// The answer to a Status request.
    public var status: Evidence<StatusSample> = .notAsked
    /// The selected series of `/metrics`.
    public var metrics: Evidence<MetricReading> = .notAsked
    /// The other voters to which it has no connection, as far as its metrics show that.
    public var lostPeers: [MemberID] = []
    /// The member list as this member knows it.
    public var list: Evidence<[ListedMember]> = .notAsked
    /// What the process reports about itself at `/debug/vars`.
    public var process: Evidence<ProcessReport> = .notAsked
    /// The certificate of the client port; not asked for without TLS.
    public var clientCertificate: Evidence<ServedCertificate> = .notAsked
    /// The certificate of the peer port; not asked for without TLS.
    public var peerCertificate: Evidence<ServedCertificate> = .notAsked
    /// What the member serves through the API v2; not asked for from etcd 3.6 on, which has no such API.
    public var v2Store: Evidence<V2StoreContent> = .notAsked

    /// Whether the version of the member has the API v2, or is unknown.
    public var mayHaveV2Store: Bool {
        status.answer.flatMap { EtcdVersion($0.version) }.map { $0 < EtcdVersion(3, 6, 0) } ?? true
    }

    /// Creates a member without answers.
    public init(name: String, id: MemberID?, endpoint: String, isLearner: Bool) {
        self.name = name
        self.id = id
        self.endpoint = endpoint
        self.isLearner = isLearner
    }
}

/// What a search for one key in the v2 store of a member has found.
public enum V2StoreContent: Sendable, Equatable {
    /// The member does not serve the API v2, or lists no key there.
    case noKeys
    /// Keys at or below this path, which is at the top of the store.
    case keys(below: String)
    /// The store has users of its own, and only they can list its keys.
    case protected
}

public struct ListedMember: Sendable, Hashable {
    public var id: MemberID
    /// The name; empty if the member has never started.
    public var name: String
    public var peerURLs: [String]
    /// The URLs for clients; none if the member has never started.
    public var clientURLs: [String]
    /// Whether the member is a learner, which does not vote.
    public var isLearner: Bool

    public init(id: MemberID, name: String, peerURLs: [String], clientURLs: [String], isLearner: Bool) {
        self.id = id
        self.name = name
        self.peerURLs = peerURLs
        self.clientURLs = clientURLs
        self.isLearner = isLearner
    }
}

/// What an etcd process reports about itself at `/debug/vars`.
public struct ProcessReport: Sendable, Equatable {
    /// The command line; settings from the environment or from a file are in force but not visible here.
    public var arguments: [String]
    /// The index up to which each member holds the log, by member ID; only the leader knows it.
    public var progress: [MemberID: UInt64]

    public init(arguments: [String], progress: [MemberID: UInt64] = [:]) {
        self.arguments = arguments
        self.progress = progress
    }
}

/// The certificate that a port serves, or that a Secret contains.
public struct ServedCertificate: Sendable, Equatable {
    /// When it becomes valid; nil if that is unknown.
    public var notBefore: Timestamp?
    public var expires: Timestamp
    /// When the authority below becomes valid.
    public var authorityNotBefore: Timestamp?
    /// When the first authority in the served chain expires; nil if only the certificate itself is served.
    public var authorityExpires: Timestamp?

    public init(
        notBefore: Timestamp? = nil, expires: Timestamp, authorityNotBefore: Timestamp? = nil,
        authorityExpires: Timestamp? = nil
    ) {
        self.notBefore = notBefore
        self.expires = expires
        self.authorityNotBefore = authorityNotBefore
        self.authorityExpires = authorityExpires
    }
}
