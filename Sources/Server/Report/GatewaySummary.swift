public import Model

/// One gateway in the report of its cluster.
public struct GatewaySummary: Structure {
    public var name: String = ""
    /// The reason of its condition Ready; `Unknown` if its status is stale.
    public var state: String = "Unknown"
    public var endpoints: [String] = []
    /// The number of instances that serve; nil if it is unknown.
    public var readyInstances: Int?
    public var replicas: Int = 0

    public init() {}

    init(_ gateway: EtcdGateway, at now: Timestamp) {
        (name, endpoints, replicas) = (gateway.metadata.name, gateway.status.endpoints, gateway.spec.replicas)
        guard !gateway.isStale(at: now) else { return }
        (state, readyInstances) = (gateway.status.conditions[.ready]?.reason ?? state, gateway.status.readyInstances)
    }

    public static let fields: [Field<GatewaySummary>] = [
        Field("name", \.name, "The gateway's name."),
        Field("state", \.state, "The reason of the condition Ready; Unknown if the status is stale."),
        Field("endpoints", \.endpoints, "The URLs for clients."),
        Field("readyInstances", \.readyInstances, "The number of instances that serve; missing if it is unknown."),
        Field("replicas", \.replicas, "The number of instances that the spec asks for."),
    ]
}
