/// The turn of a cluster in the budget of disruption: one member that planned work disrupts now or next.
///
/// It is stored before the work begins, so a new controller knows the use of the budget from the records alone.
public struct ClusterDisruption: Structure {
    /// Whether the work may be done.
    public enum State: String, Choice {
        /// The budget has no room yet.
        case waiting = "Waiting"
        /// The work counts against the budget.
        case active = "Active"
    }

    /// The reason of the condition Progressing while a change waits for its turn.
    public static let waitReason: String = "WaitingForBudget"

    public var state: State = .waiting
    public var cause: ClusterAction.Cause = .settings
    public var member: String = ""
    /// The member's host, and the target of a move; empty for a member that others run.
    public var hosts: [String] = []
    public var zones: [String] = []
    /// When the change asked for its first turn; the oldest request is served first.
    public var requestTime: Timestamp?
    /// The generation of the spec that the turn is for; the change of a later one asks again.
    public var generation: Int64?
    public var startTime: Timestamp?
    /// What the work waits for; it names no other cluster.
    public var message: String = ""

    public init() {}

    /// Creates a request for a turn.
    public init(
        _ member: String, for cause: ClusterAction.Cause, hosts: [String], zones: [String] = [], at time: Timestamp
    ) {
        (self.member, self.cause, self.hosts, self.zones) = (member, cause, hosts, zones)
        requestTime = time.wholeSeconds
    }

    /// The parts of the fleet in which the turn counts, each once, the smallest first.
    package var scopes: [DisruptionScope] {
        Set(hosts).sorted().map(DisruptionScope.host) + Set(zones).sorted().map(DisruptionScope.zone) + [.fleet]
    }

    public static let fields: [Field<ClusterDisruption>] = [
        Field("state", \.state, "Waiting while the budget has no room, Active while the work counts against it."),
        Field("cause", \.cause, "What the work is for, such as Version, Placement or Maintenance."),
        Field("member", \.member, "The name of the member."),
        Field("hosts", \.hosts, "The machine of the member, and the target of a move."),
        Field("zones", \.zones, "The zones of these machines."),
        Field("requestTime", \.requestTime, "When the change asked for its first turn; the oldest is served first."),
        Field("generation", \.generation, "The generation of the spec that the turn is for; a later one asks again."),
        Field("startTime", \.startTime, "When this turn began."),
        Field("message", \.message, "What the work waits for."),
    ]
}
