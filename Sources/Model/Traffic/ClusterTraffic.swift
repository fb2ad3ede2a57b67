/// The traffic at all gateways of a cluster, as the API serves it.
public struct ClusterTraffic: Structure {
    public var cluster: String = ""
    public var gateways: [String] = []
    public var instances: Int = 0
    /// Why an instance did not answer, by its name; its traffic is missing.
    public var silent: [String: String] = [:]
    public var connections: Int = 0
    public var watches: Int = 0
    /// Whether the names of keys are left out, because the user may not list keys.
    public var hidesKeys: Bool = false
    /// The traffic at the instances that answered; nil if none did.
    public var traffic: TrafficReport?
    public var limits: [TrafficRuleCount] = []
    public var findings: [Finding] = []

    public init() {}

    public static let fields: [Field<ClusterTraffic>] = [
        Field("cluster", \.cluster, "The name of the cluster."),
        Field("gateways", \.gateways, "The names of its gateways."),
        Field("instances", \.instances, "The number of their instances."),
        Field("silent", \.silent, "Why an instance did not answer, by its name; its traffic is missing."),
        Field("connections", \.connections, "The open connections of clients."),
        Field("watches", \.watches, "The open watches."),
        Field("hidesKeys", \.hidesKeys, "Whether the names of keys are left out, because the user may not list keys."),
        Field("traffic", \.traffic, "The traffic at the instances that answered; missing if none did."),
        Field("limits", \.limits, "What the rules of the policy have limited since the start of the instances."),
        Field("findings", \.findings, "The findings of the gateways."),
    ]
}
