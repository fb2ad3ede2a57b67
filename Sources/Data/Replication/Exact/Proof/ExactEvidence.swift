public import Model

/// The result of comparing two clusters at one revision.
public struct ExactEvidence: Sendable, Hashable {
    /// The hash of one member's key-value store.
    public struct MemberHash: Sendable, Hashable {
        public var endpoint: String
        public var memberID: MemberID
        /// The `HashKV` of the member at the compared revision.
        public var hash: UInt32
        /// The revision of its last compaction; -1 for none.
        ///
        /// Only hashes with the same compaction can be compared.
        public var compactRevision: Int64

        public init(endpoint: String, memberID: MemberID, hash: UInt32, compactRevision: Int64) {
            self.endpoint = endpoint
            self.memberID = memberID
            self.hash = hash
            self.compactRevision = compactRevision
        }
    }

    public var revision: Int64
    /// The revision of the hashes, if the later revisions were compared one by one.
    public var hashRevision: Int64?
    /// Whether no member has a key; their hashes then depend on the progress of compactions, and are not compared.
    public var isEmpty: Bool = false
    /// The number of keys, if they were counted.
    public var keys: Int64?
    public var source: [MemberHash] = []
    public var destination: [MemberHash] = []
    public var leasesCompared = 0
    public var usersCompared = 0
    public var rolesCompared = 0
    /// All differences between the two clusters.
    public var differences: [ExactDifference] = []

    /// Whether there is no difference and at least one member of each cluster was compared.
    public var isEqual: Bool { differences.isEmpty && !source.isEmpty && !destination.isEmpty }

    public init(revision: Int64) {
        self.revision = revision
    }
}

/// A difference between two clusters that should be equal.
public enum ExactDifference: Sendable, Hashable, CustomStringConvertible {
    /// A member has the same compaction as the first member of the source, but another hash.
    case hash(member: String, expected: UInt32, found: UInt32)
    /// A member has another compaction, so its hash cannot be compared. This happens only if a cluster is
    /// compacted during each attempt.
    case compaction(member: String, expected: Int64, found: Int64)
    /// Two members have made different changes in one revision.
    case changes(Int64, member: String, other: String)
    /// The watch of a member has left out a revision.
    case skipped(member: String, revision: Int64)
    /// The destination has reached a revision that the source does not have.
    case ahead(Int64)
    /// A lease is missing at the destination.
    case leaseMissing(Int64)
    /// A lease exists only at the destination.
    case leaseUnexpected(Int64)
    /// A lease has different times to live, in seconds.
    case leaseTimeToLive(Int64, source: Int64, destination: Int64)
    /// A lease has different keys. The numbers count the keys that exist on only one side.
    case leaseKeys(Int64, onlyAtSource: Int, onlyAtDestination: Int)
    /// A user exists on only one side or has different roles.
    case user(String)
    /// A user has different passwords.
    case password(String)
    /// A role exists on only one side or has different permissions.
    case role(String)
    /// Authentication is enabled on only one side.
    case authentication(source: Bool, destination: Bool)

    public var description: String {
        switch self {
        case .hash(let member, let expected, let found):
            "\(member) has hash \(found), but \(expected) is expected."
        case .compaction(let member, let expected, let found):
            "\(member) is compacted at \(found) and the source at \(expected), so hashes cannot be compared."
        case .changes(let revision, let member, let other):
            "\(member) and \(other) have different changes in revision \(revision)."
        case .skipped(let member, let revision): "\(member) did not deliver the changes of revision \(revision)."
        case .ahead(let revision): "The destination is at revision \(revision), which the source does not have."
        case .password(let name): "User \(name) has different passwords at source and destination."
        case .leaseMissing(let id): "Lease \(Self.text(id)) is missing at the destination."
        case .leaseUnexpected(let id): "Lease \(Self.text(id)) exists only at the destination."
        // etcd's lessor grants no TTL below its MinLeaseTTL.
        case .leaseTimeToLive(let id, let source, let destination) where destination > source:
            "Lease \(Self.text(id)) has a TTL of \(source) s at the source and \(destination) s at the destination: etcd "
                + "grants no TTL below 1.5 election timeouts. Lower the election timeout of the destination."
        case .leaseTimeToLive(let id, let source, let destination):
            "Lease \(Self.text(id)) has a TTL of \(source) s at the source and \(destination) s at the destination."
        case .leaseKeys(let id, let source, let destination):
            "Lease \(Self.text(id)) has \(source.counted("key")) only at the source and \(destination) only at the destination."
        case .user(let name): "User \(name) differs between source and destination."
        case .role(let name): "Role \(name) differs between source and destination."
        case .authentication(let source, let destination):
            "Authentication: \(source ? "on" : "off") at the source, \(destination ? "on" : "off") at the destination."
        }
    }

    /// Whether the difference is one of the data, and does not only prevent a comparison.
    var isConclusive: Bool { if case .compaction = self { false } else { true } }

    /// Whether the replication may still remove the difference, because it concerns a lease that may have no keys.
    var mayBeLate: Bool {
        switch self {
        case .leaseMissing, .leaseUnexpected: true
        default: false
        }
    }

    /// The lease that differs; nil for other differences.
    var lease: Int64? {
        switch self {
        case .leaseMissing(let id), .leaseUnexpected(let id), .leaseTimeToLive(let id, _, _), .leaseKeys(let id, _, _):
            id
        default: nil
        }
    }

    private static func text(_ id: Int64) -> String { String(UInt64(bitPattern: id), radix: 16) }
}
