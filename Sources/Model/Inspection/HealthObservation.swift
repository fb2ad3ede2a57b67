/// The data that a health inspection collected about one cluster: the probes of every member, at about the same time.
public struct HealthObservation: Sendable, Equatable {
    /// When the probing ended.
    public var takenAt: Timestamp
    /// When the probing began; nil if that is `takenAt`.
    public var startedAt: Timestamp?
    /// The members, each with its own probes.
    public var members: [MemberHealth]
    /// The members of `spec.learners` in the member list, probed after the others; `members` does not contain them.
    public var learners: [MemberHealth] = []
    /// The reason why the list of members may be incomplete; nil if it is complete.
    public var membershipProblem: EvidenceFailure?
    /// The database size at which etcd rejects writes; nil if it is unknown.
    public var quota: ByteCount?
    /// The largest lag of a member in raft entries that the consistency inspection accepts.
    public var lagLimit: Int64 = InspectionThresholds().lag
    /// The ID of the cluster that the record represents; nil while it is unknown.
    public var expectedClusterID: ClusterID?
    /// The endpoints that belong to another cluster, which are not probed.
    ///
    /// If endpoints belong to several clusters and it is unknown which one the record represents, all that answered.
    public var strangers: [ForeignEndpoint]
    /// The other clusters that answer and were restored from the expected one.
    public var restoredClusterIDs: Set<ClusterID> = []
    /// The names of planned members that are no longer in the member list.
    public var removedMembers: [String] = []
    /// Whether the members were found although no endpoint of the record answers or belongs to one of them.
    public var areEndpointsOutdated: Bool = false
    /// An endpoint, and after it those that have its cluster ID and are separate clusters.
    public var separateEndpoints: [String] = []
    /// The given endpoints that neither answer nor belong to a member.
    public var unusedEndpoints: [String] = []
    /// The member IDs of freezes by migrations that have a record here; nil if they were not read.
    public var knownFreezes: Set<MemberID>?

    public init(
        takenAt: Timestamp, members: [MemberHealth], membershipProblem: EvidenceFailure? = nil,
        quota: ByteCount? = nil, expectedClusterID: ClusterID? = nil, strangers: [ForeignEndpoint] = []
    ) {
        self.takenAt = takenAt
        self.members = members
        self.membershipProblem = membershipProblem
        self.quota = quota
        self.expectedClusterID = expectedClusterID
        self.strangers = strangers
    }

    /// The ID of the cluster that the verdict is about; nil if the members belong to several and the right one is
    /// unknown.
    ///
    /// It is the ID that the record expects if a member belongs to that cluster, or may belong to it because it does
    /// not answer. It is another ID only if every voting member belongs to that other cluster.
    public var clusterID: ClusterID? {
        if let expectedClusterID, members.contains(where: { $0.status.answer?.answer.clusterID == expectedClusterID }) {
            return expectedClusterID
        }
        let found: Set<ClusterID> = clusterIDs
        let allAnswer = members.allSatisfy { $0.isLearner || $0.status.answer != nil }
        if let only = found.first, found.count == 1, expectedClusterID == nil || allAnswer { return only }
        return expectedClusterID
    }

    /// The member IDs of all freezes that members of this cluster report.
    public var freezes: Set<MemberID> {
        let alarms = members.filter { !isForeign($0) }.compactMap { $0.status.answer?.answer.alarms }.joined()
        return Set(alarms.filter(\.isFreeze).map(\.memberID))
    }

    public var servingMembers: Set<String> {
        Set(members.filter(\.isServing).map(\.name))
    }

    public var clusterIDs: Set<ClusterID> { Set(members.compactMap { $0.status.answer?.answer.clusterID }) }

    /// Whether a member reports another cluster ID than `clusterID`.
    ///
    /// Such a member serves other data, and its answers do not prove a quorum of this cluster.
    public func isForeign(_ member: MemberHealth) -> Bool {
        guard let own = member.status.answer?.answer.clusterID, let clusterID else { return false }
        return own != clusterID
    }
}

/// An endpoint that belongs to another cluster than the one its record represents.
public struct ForeignEndpoint: Sendable, Equatable {
    public var endpoint: String
    /// The cluster that answers there.
    public var clusterID: ClusterID
    /// The name of the member that answers there; empty if it is unknown.
    public var member: String = ""

    public init(endpoint: String, clusterID: ClusterID) {
        self.endpoint = endpoint
        self.clusterID = clusterID
    }
}

public struct MemberHealth: Sendable, Equatable {
    /// The name, or the address if the name is unknown.
    public var name: String
    /// The member ID; nil if it is unknown.
    public var id: MemberID?
    /// The URL that the controller connects to.
    public var endpoint: String
    /// Whether the member is a learner, which does not vote.
    public var isLearner: Bool
    /// The time to open a TCP connection.
    public var connection: Evidence<Duration>
    /// The answer to a Status request, which the member reads from memory.
    public var status: Evidence<Timed<StatusSample>>
    /// The time of a read from the member's own store, without a quorum.
    public var serializableRead: Evidence<Duration>
    /// The time of a read that a quorum confirms (raft ReadIndex, no proposal).
    public var linearizableRead: Evidence<Duration>
    /// Why a new client cannot connect although the open connection works; nil if no such failure is known.
    public var newConnectionFailure: EvidenceFailure?
    /// Whether it rejects connections without TLS although it should accept both kinds; the probes then used TLS.
    public var acceptsOnlyTLS: Bool = false
    /// How many connections the member has ended so far; each restart ends one.
    public var lostConnections = 0
    /// When its process started, by its own clock; nil if that is unknown, or if Lodestone runs the member.
    public var processStart: Timestamp?
    /// Whether its metrics call it a learner, although it serves as a voter.
    public var isLearnerByMetrics: Bool = false
    /// The newest count of its keys, which an earlier probe can have made; nil if there is none.
    public var keyCount: KeyCount?
    /// The URLs at which the other members reach it; none if they are unknown.
    public var peerURLs: [String] = []

    /// Its client URL with TLS.
    package var encryptedURL: String { endpoint.hasPrefix("http://") ? "https" + endpoint.dropFirst(4) : endpoint }

    /// Its client URL without TLS.
    package var plainURL: String { endpoint.hasPrefix("https://") ? "http" + endpoint.dropFirst(5) : endpoint }

    /// Whether a member that joins has its vote; the quorum then counts it, even if it has never served.
    ///
    /// Unless it serves, the ID decides: an old member list can have a former member with the same name.
    public func isPromotion(of joining: MemberStatus) -> Bool {
        name == joining.name && !isLearner && (isServing || id?.text == joining.id)
    }

    /// Whether a linearizable read succeeded; for a learner, a read of its own store.
    public var isServing: Bool { (isLearner ? serializableRead : linearizableRead).answer != nil }

    /// Whether it is listed as a voter, although raft gives it no vote.
    ///
    /// etcd lists a learner as a voter after a change of its peer URL (etcd-io/etcd#21694). A restart can reset the metric
    /// that shows this, but gives no vote, so the stored status counts too. Only a voter can lead.
    package func lacksVote(in stored: EtcdClusterStatus?) -> Bool {
        guard !isLearner, let id, status.answer?.answer.leader != id else { return false }
        return isLearnerByMetrics || stored?.members.contains { $0.lacksVote == true && $0.knownID == id } ?? false
    }

    /// Creates a member without results of probes.
    public init(name: String, id: MemberID?, endpoint: String, isLearner: Bool) {
        self.name = name
        self.id = id
        self.endpoint = endpoint
        self.isLearner = isLearner
        connection = .notAsked
        status = .notAsked
        serializableRead = .notAsked
        linearizableRead = .notAsked
    }
}

/// A member's answer to a Status request (etcd's Maintenance.Status).
public struct StatusSample: Sendable, Equatable {
    public var clusterID: ClusterID
    public var memberID: MemberID
    public var version: String
    /// The member ID of the leader; 0 if the member knows none.
    public var leader: MemberID
    public var raftTerm: UInt64
    /// Its committed raft index.
    public var raftIndex: UInt64
    public var raftAppliedIndex: UInt64
    public var revision: Int64
    /// The size of its database file in bytes.
    public var dbSize: Int64
    /// The part of the database file that is in use, in bytes.
    public var dbSizeInUse: Int64
    /// Whether the member is a learner, which does not vote.
    public var isLearner: Bool
    /// The active alarms of the cluster, as the member knows them.
    public var alarms: [RaisedAlarm]
    /// Other errors that the member reports, except a missing leader.
    public var errors: [String]
    /// The quota of its database in bytes; nil before etcd 3.6.6.
    public var quota: Int64?
    /// The version of the format of its data, such as `3.6.0`; nil before etcd 3.6.
    public var storageVersion: String?
    /// The version to which the cluster is being downgraded; nil without a downgrade, and before etcd 3.6.
    public var downgradeTarget: String?

    public init(
        clusterID: ClusterID, memberID: MemberID, version: String, leader: MemberID, raftTerm: UInt64,
        raftIndex: UInt64,
        raftAppliedIndex: UInt64, revision: Int64, dbSize: Int64, dbSizeInUse: Int64, isLearner: Bool,
        alarms: [RaisedAlarm] = [], errors: [String] = []
    ) {
        self.clusterID = clusterID
        self.memberID = memberID
        self.version = version
        self.leader = leader
        self.raftTerm = raftTerm
        self.raftIndex = raftIndex
        self.raftAppliedIndex = raftAppliedIndex
        self.revision = revision
        self.dbSize = dbSize
        self.dbSizeInUse = dbSizeInUse
        self.isLearner = isLearner
        self.alarms = alarms
        self.errors = errors
    }
}

public struct RaisedAlarm: Sendable, Equatable {
    /// The member ID of the alarm by which a migration freezes its source: the letters `lode` and four bytes of a hash
    /// of its uid.
    ///
    /// No member has such an ID.
    ///
    /// The ID shows which migration made a freeze, so that no migration lifts the freeze of another one.
    ///
    /// - Parameter uid: the uid of the EtcdMigration.
    /// - Returns: the member ID.
    public static func freezeTag(of uid: String) -> MemberID {
        // FNV-1a with 64 bits, folded to 32. Swift's own hashes differ between processes.
        let hash = StableHash(uid.utf8).value
        return MemberID(0x6c6f_6465 << 32 | UInt64(UInt32(truncatingIfNeeded: hash ^ hash >> 32)))
    }

    /// Whether an ID is the tag of any freeze.
    public static func isFreezeTag(_ id: MemberID) -> Bool { id.rawValue >> 32 == 0x6c6f_6465 }

    /// Whether the alarm is the freeze of any migration, not the alarm of a member.
    public var isFreeze: Bool { kind == .corrupt && Self.isFreezeTag(memberID) }

    public enum Kind: String, Sendable {
        /// A database reached its quota; the cluster rejects writes.
        case noSpace = "NOSPACE"
        /// The data of a member is corrupt; the cluster rejects writes.
        case corrupt = "CORRUPT"
    }

    public let kind: Kind
    /// The ID of the member that the alarm is about.
    public let memberID: MemberID

    public init(kind: Kind, memberID: MemberID) {
        self.kind = kind
        self.memberID = memberID
    }
}

extension HealthObservation {
    public var alarms: [ClusterAlarm] {
        let raised = members.filter { !isForeign($0) }.compactMap { $0.status.answer?.answer.alarms }.joined()
        var alarms: [ClusterAlarm] = []
        for one in raised {
            var alarm = ClusterAlarm()
            alarm.type = one.kind.rawValue
            alarm.member = members.first { $0.id == one.memberID }?.name ?? one.memberID.text
            // Every member reports the alarms of the whole cluster.
            if !alarms.contains(alarm) { alarms.append(alarm) }
        }
        return alarms.sorted { ($0.member, $0.type) < ($1.member, $1.type) }
    }
}
