/// The traffic that a gateway sends to one member.
public struct MemberTraffic: Structure {
    /// The name of the member.
    public var member: String = ""
    /// The connections of the gateway to the member.
    public var connections: Int = 0
    /// The open calls and streams.
    public var calls: Int = 0
    /// The watches.
    public var watches: Int = 0
    /// The traffic in a second.
    public var perSecond: TrafficRates = TrafficRates()

    /// Creates an empty value.
    public init() {}

    /// The fields.
    public static let fields: [Field<MemberTraffic>] = [
        Field("member", \.member, "The name of the member."),
        Field("connections", \.connections, "The connections of the gateway to the member."),
        Field("calls", \.calls, "The open calls and streams."),
        Field("watches", \.watches, "The watches."),
        Field("perSecond", \.perSecond, "The traffic in a second."),
    ]
}
