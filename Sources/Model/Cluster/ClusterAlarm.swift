/// An active alarm of a cluster.
public struct ClusterAlarm: Structure {
    /// The type: NOSPACE or CORRUPT.
    public var type = ""
    /// The name of the member; its ID in hexadecimal if no member has it.
    public var member = ""

    /// Creates an empty alarm.
    public init() {}

    /// The fields.
    public static let fields: [Field<ClusterAlarm>] = [
        Field("type", \.type, "The type of the alarm: NOSPACE or CORRUPT."),
        Field("member", \.member, "The name of the member; its ID if no member has it."),
    ]
}
