/// Machines that a user's choice keeps free of a cluster's new members.
public struct ClusterPlacementStatus: Structure {
    public var closedHost: String?
    public var hostWithoutLabels: String?

    public init() {}

    public static let fields: [Field<ClusterPlacementStatus>] = [
        Field("closedHost", \.closedHost, "The first machine that is cordoned or drained."),
        Field(
            "hostWithoutLabels", \.hostWithoutLabels,
            "The first machine that lacks a label of spec.placement.hostSelector."),
    ]
}
