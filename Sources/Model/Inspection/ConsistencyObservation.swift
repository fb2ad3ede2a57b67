/// The data that a consistency inspection collected, per member.
///
/// It is complete: the inspector determines the verdict from these values only.
public struct ConsistencyObservation: Sendable, Equatable {
    /// The age at which a comparison no longer shows that the members hold the same data, unless they are too large
    /// for frequent ones.
    public static let comparisonLifetime = Duration.seconds(3600)

    /// When the observation ended.
    public var takenAt: Timestamp
    /// The compared members, with learners.
    public var members: [ConsistencyMember]
    /// The reason why the list of members may be incomplete; nil if it is complete.
    public var membershipProblem: EvidenceFailure?
    /// Whether the endpoints are separate clusters with one ID; each can have writes of its own.
    public var isSplit: Bool = false
    /// The comparisons of linearizable revisions; a second one confirms a difference found by the first.
    public var brackets: [RevisionBracket]
    /// The members that a majority has outvoted by their revisions; they have no revision in common with it.
    public var offTrack: Set<Int> = []
    /// The comparisons of key counts and hashes, each at one revision; a second one confirms a difference.
    public var rounds: [ComparisonRound]
    /// When the members' data was read for the last round; earlier runs may have made it.
    public var comparedAt: Timestamp?
    /// Whether the last round is older than this observation.
    public var isCarried: Bool = false
    /// When all values were last read, before kept hashes or backups renewed the evidence; nil if that is unknown.
    public var renewedFrom: Timestamp?
    /// The newest revision when the last round was made, if its hashes are those of a compaction and so end earlier.
    public var pendingRevision: Int64?
    /// The comparisons of users, roles and leases; further ones confirm a difference.
    public var inventories: [InventoryRound] = []
    /// The age at which `rounds` are too old.
    public var lifetime: Duration = comparisonLifetime
    /// The comparisons of key counts alone that are newer than `rounds`; a second one confirms a difference.
    public var counts: [ComparisonRound] = []
    public var countedAt: Timestamp?
    /// Whether the key counts differed when they were last compared, exactly or by the members' metrics.
    public var didCountsDiffer: Bool = false
    /// A sign that the members differ, which no hash or snapshot has confirmed or refuted yet.
    public var hint: String?
    /// Why the members' values are not compared now, although that is due.
    public var deferral: String?
    /// When a deferred comparison can follow; nil if the next run is soon enough.
    public var resumeAt: Timestamp?
    /// Why the cluster must be spared; nil if it is healthy.
    public var trouble: String?
    /// The member that has this trouble.
    public var troubledMember: String?
    /// Whether nothing that happened to the members before this observation still calls for a comparison.
    public var isSettled: Bool = false

    public init(
        takenAt: Timestamp, members: [ConsistencyMember], membershipProblem: EvidenceFailure? = nil,
        brackets: [RevisionBracket] = [], rounds: [ComparisonRound] = [], comparedAt: Timestamp? = nil
    ) {
        self.takenAt = takenAt
        self.members = members
        self.membershipProblem = membershipProblem
        self.brackets = brackets
        self.rounds = rounds
        self.comparedAt = comparedAt
    }

    /// The size of a majority of the voters.
    package var quorum: Int { members.count { !$0.isLearner } / 2 + 1 }

    package func names(of indices: some Sequence<Int>) -> [String] { indices.map { members[$0].name }.sorted() }
}

/// The answers of one member in a consistency inspection.
public struct ConsistencyMember: Sendable, Equatable {
    /// The name, or the address if the name is unknown.
    public var name: String
    /// The member ID; nil if it is unknown.
    public var id: MemberID?
    /// The URL that the controller connects to.
    public var endpoint: String
    /// The URLs at which the other members reach it; none if they are unknown.
    public var peerURLs: [String] = []
    /// Whether the member is a learner, which does not vote.
    public var isLearner: Bool
    /// Two Status answers, because etcd does not read all fields of one answer at the same time.
    public var samples: [Evidence<StatusSample>]
    /// The member IDs in the member's own list, which is not confirmed by a quorum.
    public var memberIDs: Evidence<[MemberID]>
    /// What its metrics show; nil if it serves none.
    public var gauges: MemberGauges?
    /// How long calls of this process have held the member; nil if that is not recorded.
    public var held: HeldTime?

    /// Creates a member without answers.
    public init(name: String, id: MemberID? = nil, endpoint: String, isLearner: Bool) {
        self.name = name
        self.id = id
        self.endpoint = endpoint
        self.isLearner = isLearner
        samples = []
        memberIDs = .notAsked
    }
}

/// Three linearizable reads of the revision at every voter, in the order of `ConsistencyObservation.members`.
///
/// All members have answered one read before any gets the next, so a later read must not return less than an earlier one.
public struct RevisionBracket: Sendable, Equatable {
    public var before: [Evidence<Int64>]
    public var members: [Evidence<Int64>]
    public var after: [Evidence<Int64>]

    public init(before: [Evidence<Int64>], members: [Evidence<Int64>], after: [Evidence<Int64>]) {
        self.before = before
        self.members = members
        self.after = after
    }

    /// The members that returned less than another one had returned before.
    package var violations: [(behind: Int, ahead: Int)] {
        [(before, members), (members, after)].flatMap { earlier, later in
            later.indices.flatMap { own in
                earlier.indices.filter { $0 != own && later[own].answer ?? .max < earlier[$0].answer ?? .min }.map {
                    (own, $0)
                }
            }
        }
    }
}

/// One comparison of key counts and hashes at one revision, read from one member after the other.
public struct ComparisonRound: Sendable, Equatable {
    public var revision: Int64
    /// The numbers of live keys, in the order of `ConsistencyObservation.members`.
    public var keys: [Evidence<Int64>]
    /// The hashes, in the order of `ConsistencyObservation.members`.
    public var hashes: [Evidence<HashAnswer>]
    /// The numbers of live keys of the members of `spec.learners` that answered, by name.
    public var learnerKeys: [String: Int64] = [:]
    public var source: ComparisonSource = .hashes

    public init(revision: Int64, keys: [Evidence<Int64>], hashes: [Evidence<HashAnswer>]) {
        self.revision = revision
        self.keys = keys
        self.hashes = hashes
    }

    /// Whether a member's snapshot arrived whole and is no valid database.
    public func isDamage(_ hash: Evidence<HashAnswer>) -> Bool {
        source == .snapshots && hash.failure?.failureClass == .corrupt
    }
}

/// A member's HashKV.
public struct HashAnswer: Sendable, Equatable {
    /// Stands for the hash of members whose backups agree record by record; it is never shown.
    public static let agreed: HashAnswer = HashAnswer(hash: 0, compactRevision: -1)

    public var hash: UInt32
    /// The compact revision of the member; only hashes with equal compact revisions can be compared.
    public var compactRevision: Int64

    public init(hash: UInt32, compactRevision: Int64) {
        self.hash = hash
        self.compactRevision = compactRevision
    }
}
