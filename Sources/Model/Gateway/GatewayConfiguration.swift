/// Everything that one instance of a gateway needs to serve, also while no controller answers.
///
/// The instance stores it in its directory, and starts from it again. It contains private keys.
public struct GatewayConfiguration: Structure {
    /// The name of the instance on its host: the uid of the record, a hyphen and the number of the replica.
    public var instance: String = ""
    public var gateway: String = ""
    public var address: String = "127.0.0.1"
    public var port: Int = 0
    /// The client URLs of all instances; they replace those of the members in answers.
    public var endpoints: [String] = []
    /// The certificate for clients, and the authorities that it trusts; nil without TLS.
    public var tls: GatewayCertificate?
    /// Whether a client must show a certificate.
    public var requiresClientCertificate: Bool = true
    public var routing: GatewayRouting = .leader
    public var limits: GatewayLimits = GatewayLimits()
    public var analysis: TrafficAnalysis = TrafficAnalysis()
    public var hold: GatewayHoldLimits = GatewayHoldLimits()
    public var cluster: GatewayCluster = GatewayCluster()
    /// The name of the hold that is sealed; only the instance sets it.
    public var seal: String?

    public init() {}

    public static let fields: [Field<GatewayConfiguration>] = [
        Field("instance", \.instance, "The name of the instance on its host.", required: true),
        Field("gateway", \.gateway, "The record as namespace/name."),
        Field("address", \.address, "The IP address at which the instance listens."),
        Field("port", \.port, "The port at which the instance listens.", required: true, .range(1...65535)),
        Field("endpoints", \.endpoints, "The client URLs of all instances."),
        Field("tls", \.tls, "The certificate for clients, and the authorities that the instance trusts."),
        Field("requiresClientCertificate", \.requiresClientCertificate, "Whether a client must show a certificate."),
        Field("routing", \.routing, "Which members get requests."),
        Field("limits", \.limits, "The rules of the gateway's traffic policies."),
        Field("analysis", \.analysis, "How the traffic is analysed."),
        Field("hold", \.hold, "The limits of a hold."),
        Field("cluster", \.cluster, "The cluster behind the gateway.", required: true),
        Field("seal", \.seal, "The name of the hold that is sealed."),
    ]
}

/// Which members get the requests of a gateway.
public enum GatewayRouting: String, Choice {
    /// The leader gets all of them.
    case leader = "Leader"
    /// Followers get linearizable ranges and watches, and the leader the rest.
    case balanced = "Balanced"
}

/// How long and how many requests wait in a gateway while it cannot send them.
public struct GatewayHoldLimits: Structure {
    public var maxWait: Duration = .seconds(10)
    public var maxBytes: ByteCount = ByteCount(64 << 20)

    public init() {}

    public static let fields: [Field<GatewayHoldLimits>] = [
        Field(
            "maxWait", \.maxWait, "The longest time that a request waits for a leader or for the end of a cut-over.",
            .between(.milliseconds(100), .seconds(3600))),
        Field("maxBytes", \.maxBytes, "The size of all requests that wait in one instance."),
    ]
}

/// A certificate with its key, and the authorities that its owner trusts, as PEM.
public struct GatewayCertificate: Structure {
    /// The authorities of the other side; empty for those of the system.
    public var authorities: String = ""
    /// The own certificate; empty if there is none.
    public var certificate: String = ""
    public var key: String = ""

    public init() {}

    public static let fields: [Field<GatewayCertificate>] = [
        Field("authorities", \.authorities, "The authorities of the other side."),
        Field("certificate", \.certificate, "The own certificate."),
        Field("key", \.key, "The key of the certificate."),
    ]
}
