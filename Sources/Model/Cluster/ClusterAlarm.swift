public struct ClusterAlarm: Structure {
    public var type = ""
    /// The name of the member; its ID in hexadecimal if no member has it.
    public var member = ""

    public init() {}

    public static let fields: [Field<ClusterAlarm>] = [
        Field("type", \.type, "The type of the alarm: NOSPACE or CORRUPT."),
        Field("member", \.member, "The name of the member; its ID if no member has it."),
    ]
}
