/// The requests for one key, one range or one prefix.
public struct KeyTraffic: Structure {
    /// The key, the start of the range or the prefix; a long name ends with an ellipsis.
    public var key: String = ""
    public var isRange: Bool = false
    public var verb: TrafficVerb = .other
    public var client: String = ""
    /// The traffic in a second.
    public var perSecond: TrafficRates = TrafficRates()

    public init() {}

    public static let fields: [Field<KeyTraffic>] = [
        Field("key", \.key, "The key, the start of the range or the prefix; a long name ends with an ellipsis."),
        Field("isRange", \.isRange, "Whether the requests name a range that starts at the key."),
        Field("verb", \.verb, "The verb of the requests."),
        Field("client", \.client, "The client that sent most of the requests."),
        Field("perSecond", \.perSecond, "The traffic in a second."),
    ]
}
