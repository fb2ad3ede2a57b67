public enum MemberRole: String, Choice {
    case leader = "Leader"
    /// A voting member that follows the leader.
    case follower = "Follower"
    /// A member that follows the leader but does not vote.
    case learner = "Learner"
    /// The role is unknown, because the member does not serve.
    case unknown = "Unknown"
}

public enum MemberPhase: String, Choice {
    /// Its process was not started yet.
    case pending = "Pending"
    /// Its process runs; it does not serve yet.
    case starting = "Starting"
    /// It serves.
    case running = "Running"
    /// Its process runs or its address answers, but it does not serve.
    case unhealthy = "Unhealthy"
    /// Its process ended and will be restarted after a delay.
    case backingOff = "BackingOff"
    /// It cannot be started until the user changes its spec or environment.
    case failed = "Failed"
    /// It does not answer, and the controller does not run its process.
    case unreachable = "Unreachable"
    /// The controller stopped its process.
    case stopped = "Stopped"
}

/// The observed state of a member.
public struct MemberStatus: Structure {
    /// The name, or the address if the name is unknown.
    public var name = ""
    /// The member ID that etcd assigned, in hexadecimal.
    public var id = ""
    /// `id` with its type; nil until etcd has assigned one.
    public var knownID: MemberID? { MemberID(text: id) }
    public var role = MemberRole.unknown
    public var phase = MemberPhase.pending
    public var version = ""
    public var endpoint = ""
    public var peerURL = ""
    /// Another peer URL at which it listens while the cluster changes between connections with and without TLS.
    public var otherPeerURL = ""
    /// How often it was restarted to accept both kinds of connection; nil once it does.
    public var oneWayStarts: Int64?
    /// The machine on which Lodestone runs the member: `local` is the controller's; empty for Imported clusters.
    public var host = ""
    /// The node of Kubernetes on which its Pod runs; empty on a machine, or while the Pod has none.
    public var node: String = ""
    @Indirect public var settings: MemberSettings?
    /// The settings before the last change; nil once the member serves with the new ones.
    @Indirect public var formerSettings: MemberSettings?
    /// Why the member joins the running cluster; nil once it has a vote.
    public var joiningFor: ClusterAction.Cause?
    /// The process ID, if Lodestone runs the member.
    public var pid: Int64?
    public var dbSize: ByteCount?
    public var dbSizeInUse: ByteCount?
    public var defragmentationTime: Timestamp?
    public var revision: Int64?
    public var keys: Int64?
    public var keysRevision: Int64?
    public var keysTime: Timestamp?
    public var raftTerm: Int64?
    public var raftIndex: Int64?
    public var raftAppliedIndex: Int64?
    /// When the figures were read; nil if they are from the last observation.
    public var figuresTime: Timestamp?
    /// How far it is behind, if it stays a learner.
    public var lag: LearnerLag?
    public var restarts: Int64 = 0
    public var restartSeries: RestartSeries?
    public var processStartTime: Timestamp?
    /// True if the member list calls it a voter, although raft gives it no vote; nil otherwise.
    public var lacksVote: Bool?
    public var memoryKills: MemoryKills?
    /// What its machine confirms about its limits; nil if it has none, or does not run.
    public var resources: MemberResourceStatus?
    /// When its process was last started, if Lodestone runs the member.
    public var startTime: Timestamp?
    /// When its present process was first seen serving.
    public var servingTime: Timestamp?
    /// Since when its process runs but does not serve.
    public var unhealthyTime: Timestamp?
    /// The ID of another cluster for which the member answers; nil if it does not.
    public var foreignClusterID: String?
    /// True if its URL leads to another member; nil otherwise.
    public var otherMemberAnswers: Bool?
    public var message = ""

    public var keyCount: KeyCount? {
        get { keys.flatMap { keys in keysTime.map { KeyCount(keys, at: keysRevision, time: $0) } } }
        set { (keys, keysRevision, keysTime) = (newValue?.keys, newValue?.revision, newValue?.time.wholeSeconds) }
    }

    /// Whether the member still has to join the running cluster.
    public var isJoining: Bool { joiningFor != nil }

    /// Whether the member counts for the quorum.
    public var isVoter: Bool { role != .learner && !isJoining }

    /// Whether the member's state is unknown, because its URL leads to another member.
    package var isHidden: Bool { phase == .unreachable && otherMemberAnswers == true }

    public init() {}

    public static let fields: [Field<MemberStatus>] = [
        Field("name", \.name, "The member's name."),
        Field("id", \.id, "The member ID that etcd assigned, in hexadecimal."),
        Field("role", \.role, "The member's role in the cluster: Leader, Follower, Learner or Unknown."),
        Field("phase", \.phase, "The member's phase."),
        Field("version", \.version, "The member's etcd version."),
        Field("endpoint", \.endpoint, "The client URL that the controller connects to."),
        Field("peerURL", \.peerURL, "The member's peer URL."),
        Field(
            "otherPeerURL", \.otherPeerURL,
            "Another peer URL of the member, while the cluster changes between connections with and without TLS."),
        Field(
            "oneWayStarts", \.oneWayStarts,
            "How often the member was restarted to accept connections with and without TLS; missing once it does."),
        Field(
            "host", \.host, "The machine on which Lodestone runs the member; \"local\" is the controller's machine."),
        Field("node", \.node, "The node of Kubernetes, if the member runs in a Pod."),
        Field("settings", indirect: \._settings, "The settings with which Lodestone runs the member."),
        Field(
            "formerSettings", indirect: \._formerSettings,
            "The settings before the last change, until the member serves."),
        Field("joiningFor", \.joiningFor, "Why the member joins the running cluster; empty once it has a vote."),
        Field("pid", \.pid, "The process ID, if Lodestone runs the member."),
        Field("dbSize", \.dbSize, "The size of the member's database file."),
        Field("dbSizeInUse", \.dbSizeInUse, "The part of the database file that is in use."),
        Field("defragmentationTime", \.defragmentationTime, "When Lodestone last defragmented the database."),
        Field("revision", \.revision, "The member's revision when last observed."),
        Field("keys", \.keys, "The number of the member's keys at keysTime."),
        Field(
            "keysRevision", \.keysRevision, "The revision of that count; missing if etcd's gauge gave it."
        ),
        Field("keysTime", \.keysTime, "When that count was last known to hold."),
        Field("raftTerm", \.raftTerm, "The member's raft term when last observed."),
        Field("raftIndex", \.raftIndex, "The member's committed raft index when last observed."),
        Field("raftAppliedIndex", \.raftAppliedIndex, "The member's applied raft index when last observed."),
        Field(
            "figuresTime", \.figuresTime,
            "When revision, sizes and raft figures were read; only while the member does not answer."),
        Field("lag", \.lag, "How far a member of spec.learners is behind the voting members."),
        Field("restarts", \.restarts, "How many times the process was restarted after it ended unexpectedly."),
        Field(
            "restartSeries", \.restartSeries,
            "The last restarts that Lodestone did not plan, each less than an hour after the one before."),
        Field(
            "processStartTime", \.processStartTime,
            "When the process of an Imported member started, by its metrics and its own clock."),
        Field(
            "lacksVote", \.lacksVote,
            "True if the member is listed as a voter, but its metrics have shown that it is a learner."),
        Field("memoryKills", \.memoryKills, "How often the kernel has killed the process for lack of memory."),
        Field("resources", \.resources, "What the machine confirms about the limits of the running process."),
        Field("startTime", \.startTime, "When the process was last started, if Lodestone runs the member."),
        Field("servingTime", \.servingTime, "When the present process was first seen serving."),
        Field("unhealthyTime", \.unhealthyTime, "Since when the process runs but does not serve."),
        Field("foreignClusterID", \.foreignClusterID, "The ID of another cluster for which the member answers."),
        Field("otherMemberAnswers", \.otherMemberAnswers, "True if the member's URL leads to another member."),
        Field("message", \.message, "The reason for the phase."),
    ]
}
