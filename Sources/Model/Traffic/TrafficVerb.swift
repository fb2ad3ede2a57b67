/// What a call to etcd does, as rules, reports and metrics name it.
public enum TrafficVerb: String, Choice {
    /// A read of one key or a range, also as a stream.
    case range = "Range"
    /// A write of one key.
    case put = "Put"
    /// A deletion of one key or a range.
    case deleteRange = "DeleteRange"
    case txn = "Txn"
    case watch = "Watch"
    /// A compaction of the history.
    case compact = "Compact"
    case leaseGrant = "LeaseGrant"
    case leaseRevoke = "LeaseRevoke"
    case leaseKeepAlive = "LeaseKeepAlive"
    /// A read of one lease or of the list of leases.
    case leaseRead = "LeaseRead"
    case authenticate = "Authenticate"
    /// A call about users and roles.
    case auth = "Auth"
    /// A call about members.
    case cluster = "Cluster"
    /// Status, alarms, hashes, snapshots and health checks.
    case maintenance = "Maintenance"
    /// A call of the lock service.
    case lock = "Lock"
    /// A call of the election service.
    case election = "Election"
    /// A method that Lodestone does not know.
    case other = "Other"

    /// The position in `allCases`, for tables and sets of bits.
    public var index: Int {
        switch self {
        case .range: 0
        case .put: 1
        case .deleteRange: 2
        case .txn: 3
        case .watch: 4
        case .compact: 5
        case .leaseGrant: 6
        case .leaseRevoke: 7
        case .leaseKeepAlive: 8
        case .leaseRead: 9
        case .authenticate: 10
        case .auth: 11
        case .cluster: 12
        case .maintenance: 13
        case .lock: 14
        case .election: 15
        case .other: 16
        }
    }

    /// Compares by position; the default would compare the names, for each request.
    public static func == (left: TrafficVerb, right: TrafficVerb) -> Bool { left.index == right.index }
}
