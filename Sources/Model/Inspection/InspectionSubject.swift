/// The cluster and the members that the result of an inspection is about.
public struct InspectionSubject: Structure {
    public var clusterID: String = ""
    /// The IDs of all members, in order.
    public var members: [String] = []
    /// The IDs of the voting members that serve, in order.
    public var serving: [String] = []
    public var changes: Int = 0
    public var outdatedVerdict: Verdict?

    public init() {}

    public static let fields: [Field<InspectionSubject>] = [
        Field("clusterID", \.clusterID, "The ID of the cluster, in hexadecimal."),
        Field("members", \.members, "The IDs of its members."),
        Field("serving", \.serving, "The IDs of the voting members that served."),
        Field("changes", \.changes, "How many runs in a row have followed a change of the members."),
        Field(
            "outdatedVerdict", \.outdatedVerdict,
            "The verdict of the last run, if the members have changed since then; it no longer counts."),
    ]
}
