/// One change to a cluster's members, stored before it is made.
///
/// After a restart, the controller observes the cluster and decides again. It identifies members by ID and name, never
/// by their position in a list.
public struct ClusterAction: Structure {
    public enum Kind: String, Choice {
        /// Add a planned member to the cluster as a learner, and start it.
        case join = "Join"
        /// Make a learner a voting member.
        case promote = "Promote"
        /// Transfer the leadership away from a member.
        case moveLeader = "MoveLeader"
        /// Remove a member from the cluster's member list.
        case remove = "Remove"
        /// Stop a removed member and quarantine its data.
        case retire = "Retire"
        /// Restart a member, with its stored settings.
        case restart = "Restart"
        case changePeerURL = "ChangePeerURL"
        /// Disarm an alarm.
        case disarm = "Disarm"
        /// Remove old revisions.
        case compact = "Compact"
        /// Defragment the database of a member.
        case defragment = "Defragment"
        /// Make etcd convert its data to the former minor version.
        case enableDowngrade = "EnableDowngrade"
        /// End that conversion.
        case cancelDowngrade = "CancelDowngrade"
        case stop = "Stop"
    }

    public enum Cause: String, Choice {
        /// `spec.size`.
        case size = "Size"
        /// `spec.version`.
        case version = "Version"
        /// Flags and the quota.
        case settings = "Settings"
        /// Certificates and `spec.tls`.
        case certificates = "Certificates"
        /// A damaged, removed or hanging member.
        case repair = "Repair"
        /// A database that reached its quota.
        case space = "Space"
        /// `spec.maintenance`.
        case maintenance = "Maintenance"
        /// An operation that a user requested.
        case operation = "Operation"
        /// A machine that is drained or away.
        case placement = "Placement"
        /// `spec.hibernated`.
        case hibernation = "Hibernation"
    }

    public var type = Kind.restart
    public var cause = Cause.repair
    /// The name of the member; empty if the change concerns the cluster.
    public var member = ""
    /// The ID of the member in hexadecimal; empty if it has none yet.
    public var memberID = ""
    /// `memberID` with its type; nil if the member has none yet.
    public var knownMemberID: MemberID? { MemberID(text: memberID) }
    public var revision: Int64?
    public var reason = ""
    public var startTime: Timestamp?
    public var failures: Int64 = 0
    public var retryTime: Timestamp?
    public var message = ""

    public init() {}

    public init(
        _ type: Kind, _ member: String = "", id: String = "", revision: Int64? = nil, for cause: Cause,
        because reason: String
    ) {
        self.type = type
        self.cause = cause
        self.member = member
        memberID = id
        self.revision = revision
        self.reason = reason
    }

    public static let fields: [Field<ClusterAction>] = [
        Field("type", \.type, "The type of the change."),
        Field("cause", \.cause, "What the change is made for, such as Size, Version or Repair."),
        Field("member", \.member, "The name of the member."),
        Field("memberID", \.memberID, "The ID of the member in hexadecimal."),
        Field("revision", \.revision, "The revision up to which old ones are removed."),
        Field("reason", \.reason, "Why the change is made."),
        Field("startTime", \.startTime, "When the change was decided."),
        Field("failures", \.failures, "How many attempts failed."),
        Field("retryTime", \.retryTime, "When the next attempt is due after a failure."),
        Field("message", \.message, "The error of the last attempt."),
    ]

    /// The alarm that a change of the type Disarm ends: CORRUPT after a repair and for a freeze, and otherwise NOSPACE.
    package var alarm: RaisedAlarm? {
        guard type == .disarm, let id = knownMemberID else { return nil }
        // A freeze is an alarm of no member.
        let isFreeze: Bool = member.isEmpty && RaisedAlarm.isFreezeTag(id)
        return RaisedAlarm(kind: isFreeze || cause == .repair ? .corrupt : .noSpace, memberID: id)
    }

    /// Whether both are the same change for the same cause, at any attempt.
    ///
    /// The cause decides what follows the change.
    public func isSame(as other: ClusterAction) -> Bool {
        type == other.type && cause == other.cause && member == other.member && memberID == other.memberID
            && revision == other.revision
    }
}
