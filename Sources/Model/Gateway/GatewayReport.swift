/// What one instance of a gateway says about itself, after it has performed an order.
public struct GatewayReport: Structure {
    /// Why the order was not performed; empty if it was.
    public var refusal: String = ""
    public var version: String = ""
    public var startTime: Timestamp?
    /// The ID of its process, which its host adds.
    public var pid: Int64?
    public var cluster: String = ""
    public var epoch: Int64 = 0
    /// The name of the leader; empty if the instance reaches none.
    public var leader: String = ""
    public var reachable: [String] = []
    /// Why a member does not answer, by its name.
    public var problems: [String: String] = [:]
    public var connections: Int = 0
    /// The time since a client last closed its connection; nil if none has.
    public var sinceLastClient: Duration?
    public var watches: Int = 0
    public var calls: Int = 0
    /// The number of calls and streams that wait for a member or for the end of a hold.
    public var waiting: Int = 0
    /// The bytes of requests and answers in the memory of the instance.
    public var bufferedBytes: Int = 0
    public var limits: [TrafficRuleCount] = []
    /// Who does what; only after the order `traffic`.
    public var traffic: TrafficReport?
    /// When each prefix was last read; only after the order `reads`.
    public var reads: TrafficReads?
    /// Only after the order `leases`.
    public var renewedLeases: [String] = []
    public var hold: GatewayPause?
    public var drain: GatewayPause?

    /// Whether calls reach the leader.
    ///
    /// Without a valid login, an instance cannot ask which member leads, but members that serve pass its calls on.
    public var reachesLeader: Bool {
        !leader.isEmpty || !reachable.isEmpty && reachable.allSatisfy { problems[$0] == nil }
    }

    public init() {}

    public static let fields: [Field<GatewayReport>] = [
        Field("refusal", \.refusal, "Why the order was not performed."),
        Field("version", \.version, "The version of lodestone that runs the instance."),
        Field("startTime", \.startTime, "When the process started."),
        Field("pid", \.pid, "The process ID."),
        Field("cluster", \.cluster, "The cluster that gets the requests."),
        Field("epoch", \.epoch, "The epoch of that cluster."),
        Field("leader", \.leader, "The leader, if the instance reaches one."),
        Field("reachable", \.reachable, "The members that answer."),
        Field("problems", \.problems, "Why a member does not answer."),
        Field("connections", \.connections, "The number of clients' connections."),
        Field("sinceLastClient", \.sinceLastClient, "The time since a client last closed its connection."),
        Field("watches", \.watches, "The number of watches."),
        Field("calls", \.calls, "The number of open calls and streams."),
        Field("waiting", \.waiting, "The number of calls and streams that wait."),
        Field("bufferedBytes", \.bufferedBytes, "The bytes of requests and answers in memory."),
        Field("limits", \.limits, "What each rule of the traffic policies has done."),
        Field("traffic", \.traffic, "Who does what."),
        Field("reads", \.reads, "When each prefix was last read."),
        Field("renewedLeases", \.renewedLeases, "The IDs, in hexadecimal, of the leases that were renewed lately."),
        Field("hold", \.hold, "The last hold."),
        Field("drain", \.drain, "The last drain."),
    ]
}

/// A hold or a drain in one instance of a gateway.
public struct GatewayPause: Structure {
    public enum Phase: String, Choice {
        /// Calls that were sent before are still under way.
        case beginning = "Beginning"
        /// No write is under way, or no call at the drained members.
        case complete = "Complete"
        /// All calls and streams wait for the controller's decision.
        case sealed = "Sealed"
        /// The controller has ended it.
        case released = "Released"
        /// It has ended by itself.
        case expired = "Expired"
    }

    public var id: String = ""
    public var phase: Phase = .beginning
    public var waiting: Int = 0

    public init() {}

    public static let fields: [Field<GatewayPause>] = [
        Field("id", \.id, "The name that the controller gave it."),
        Field("phase", \.phase, "How far it is."),
        Field("waiting", \.waiting, "The number of requests that wait."),
    ]
}
