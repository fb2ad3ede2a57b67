/// The observed state of a gateway.
public struct EtcdGatewayStatus: Structure {
    public var observedGeneration: Int64?
    /// The cluster that gets the requests; nil until it has served once.
    public var route: GatewayRoute?
    public var served: [String: Timestamp] = [:]
    public var endpoints: [String] = []
    public var readyInstances: Int = 0
    public var instances: [GatewayInstanceStatus] = []
    public var observedTime: Timestamp?
    /// When a client was last connected; nil if that is more than a day ago.
    public var lastClientTime: Timestamp?
    /// When the first of the gateway's certificates expires.
    public var certificateExpires: Timestamp?
    public var findings: [Finding] = []
    public var conditions: [Condition] = []

    public init() {}

    public static let fields: [Field<EtcdGatewayStatus>] = [
        Field("observedGeneration", \.observedGeneration, "The generation of the spec that was last fully applied."),
        Field("route", \.route, "The cluster that gets the requests, and those that the gateway has left."),
        Field("served", \.served, "When the gateway began to serve each of its clusters, by the uid of their records."),
        Field("endpoints", \.endpoints, "The URLs for clients."),
        Field("readyInstances", \.readyInstances, "The number of instances that serve."),
        Field("instances", \.instances, "The instances."),
        Field("observedTime", \.observedTime, "When the instances were last asked."),
        Field("lastClientTime", \.lastClientTime, "When a client was last connected, if that was within a day."),
        Field("certificateExpires", \.certificateExpires, "When the first of the gateway's certificates expires."),
        Field("findings", \.findings, "The problems of the gateway and of its traffic."),
        Field("conditions", \.conditions, "The conditions of the gateway.", .keyed(by: "type")),
    ]
}

/// The observed state of one instance of a gateway.
public struct GatewayInstanceStatus: Structure {
    public enum Phase: String, Choice {
        /// It has a machine and a port, but has not answered yet.
        case pending = "Pending"
        /// It answers and reaches the leader.
        case serving = "Serving"
        /// It answers, but reaches no leader of its cluster.
        case noLeader = "NoLeader"
        /// Its machine cannot start it, or it does not answer there.
        case failed = "Failed"
        /// Its machine does not answer; the instance may still serve.
        case unknown = "Unknown"
    }

    public var name: String = ""
    /// The number, which no other present instance has.
    public var number: Int = 0
    /// The machine; `local` is the controller's.
    public var host: String = ""
    public var address: String = ""
    public var port: Int = 0
    public var endpoint: String = ""
    public var phase: Phase = .pending
    /// Why it is being removed; empty if it stays.
    public var leaving: String = ""
    public var version: String = ""
    /// When its process started; nil if it has never answered.
    public var startTime: Timestamp?
    /// The ID of the process that answered last; nil if it is unknown.
    public var pid: Int64?
    /// The number of clients' connections; nil if it is unknown.
    public var connections: Int?
    /// The number of watches; nil if it is unknown.
    public var watches: Int?
    public var message: String = ""

    public init() {}

    public static let fields: [Field<GatewayInstanceStatus>] = [
        Field("name", \.name, "The name of the instance."),
        Field("number", \.number, "The number of the instance."),
        Field("host", \.host, "The machine that runs the instance; \"local\" is the controller's machine."),
        Field("address", \.address, "The IP address at which the instance listens."),
        Field("port", \.port, "The port at which the instance listens."),
        Field("endpoint", \.endpoint, "The URL of the instance."),
        Field("phase", \.phase, "The phase of the instance."),
        Field("leaving", \.leaving, "Why the instance is being removed."),
        Field("version", \.version, "The version of lodestone that runs the instance."),
        Field("startTime", \.startTime, "When the process started."),
        Field("pid", \.pid, "The ID of the process that answered last, if the machine's agent reports it."),
        Field("connections", \.connections, "The number of clients' connections."),
        Field("watches", \.watches, "The number of watches."),
        Field("message", \.message, "The reason for the phase."),
    ]
}
