public import Model

/// How one etcd member is started.
///
/// It names no place on a machine: the machine's `MemberHost` finds the binary and the home (`PlacedMember`).
public struct MemberSpec: Sendable, Equatable {
    /// Whether the member starts a new cluster or joins an existing one (`--initial-cluster-state`).
    public enum InitialState: String, Sendable {
        /// All members of `initialCluster` start together as a new cluster.
        case new
        /// The member was added to a running cluster before its start.
        case existing
    }

    /// A member in the list of `--initial-cluster`.
    public struct Peer: Sendable, Hashable {
        public var name: String
        public var url: String

        public init(name: String, url: String) {
            self.name = name
            self.url = url
        }
    }

    /// The member.
    ///
    /// Its name and incarnation become `--name` and `--initial-cluster-token`.
    public var identity: MemberIdentity
    /// The etcd version, such as `3.5.30`; `3.5` stands for its newest installed patch version.
    public var version: String
    /// The URL for clients: etcd listens on it and advertises it.
    public var clientURL: String
    /// The URL for other members: etcd listens on it and advertises it.
    public var peerURL: String
    /// All members of the cluster at this start, including this one.
    public var initialCluster: [Peer]
    /// Whether this start creates or joins a cluster.
    ///
    /// etcd ignores the setting if the member has data.
    public var initialState: InitialState
    /// The maximum size of the database in bytes; nil for etcd's default of 2 GiB.
    public var quotaBytes: Int?
    /// Additional flags without dashes, such as `["snapshot-count": "10000"]`.
    ///
    /// Reserved flags are rejected.
    public var extraArguments: [String: String]
    /// Whether the member must have data because it has run before.
    ///
    /// An empty directory then means lost data.
    public var mustHoldData: Bool
    /// The certificates of the member; nil without TLS.
    public var certificates: MemberCertificates?
    /// Another URL for clients at which etcd listens, at the same port, while they change over to TLS or back.
    public var otherClientURL: String?
    /// Another URL for other members at which etcd listens meanwhile.
    public var otherPeerURL: String?
    /// The number of threads that run Go code at the same time (`GOMAXPROCS`); nil for the number of processors.
    public var processors: Int?
    /// The limits of processor time and memory; nil for none.
    public var resources: ClusterResources?
    /// The directory below which the write-ahead log is; nil for the home.
    public var walPath: String?
    /// Where the data is; nil for the disk.
    public var medium: StorageMedium?

    /// Creates a spec.
    ///
    /// `arguments()` validates it.
    public init(
        identity: MemberIdentity, version: String, clientURL: String, peerURL: String, initialCluster: [Peer],
        initialState: InitialState = .new, quotaBytes: Int? = nil,
        extraArguments: [String: String] = [:], mustHoldData: Bool = false
    ) {
        self.identity = identity
        self.version = version
        self.clientURL = clientURL
        self.peerURL = peerURL
        self.initialCluster = initialCluster
        self.initialState = initialState
        self.quotaBytes = quotaBytes
        self.extraArguments = extraArguments
        self.mustHoldData = mustHoldData
    }
}

extension MemberSpec {
    /// The spec with the flags for TLS, but without certificates and keys, which only a start needs.
    var withoutCertificates: MemberSpec {
        var spec = self
        spec.certificates?.own = ""
        spec.certificates?.authorities = ""
        return spec
    }
}
