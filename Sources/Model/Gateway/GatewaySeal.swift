/// The promise of an instance to pass nothing of its cluster to clients until the controller decides a cut-over.
///
/// The instance stores it before it confirms it. A configuration with another cluster ends it, and so does a release.
public struct GatewaySeal: Structure {
    /// The name of the hold.
    public var id: String = ""
    /// The name of the cluster that follows if the cut-over succeeds.
    public var cluster: String = ""
    /// The ID of that cluster.
    public var clusterID: String = ""
    /// Whether that cluster has the revisions of the present one.
    public var keepsRevisions: Bool = false

    /// Creates an empty value.
    public init() {}

    /// Creates the seal that an order asks for.
    public init(_ order: GatewayOrder) {
        (id, keepsRevisions) = (order.id, order.keepsRevisions)
        (cluster, clusterID) = (order.cluster?.name ?? "", order.cluster?.clusterID ?? "")
    }

    /// The fields.
    public static let fields: [Field<GatewaySeal>] = [
        Field("id", \.id, "The name of the hold.", required: true),
        Field("cluster", \.cluster, "The cluster that follows if the cut-over succeeds."),
        Field("clusterID", \.clusterID, "The ID of that cluster."),
        Field("keepsRevisions", \.keepsRevisions, "Whether that cluster has the revisions of the present one."),
    ]
}
