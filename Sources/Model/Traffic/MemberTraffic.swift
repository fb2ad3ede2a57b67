/// The traffic that a gateway sends to one member.
public struct MemberTraffic: Structure {
    public var member: String = ""
    public var connections: Int = 0
    public var calls: Int = 0
    public var watches: Int = 0
    /// The traffic in a second.
    public var perSecond: TrafficRates = TrafficRates()

    public init() {}

    public static let fields: [Field<MemberTraffic>] = [
        Field("member", \.member, "The name of the member."),
        Field("connections", \.connections, "The connections of the gateway to the member."),
        Field("calls", \.calls, "The open calls and streams."),
        Field("watches", \.watches, "The watches."),
        Field("perSecond", \.perSecond, "The traffic in a second."),
    ]
}
