/// One slow or large request, without its values.
public struct NotableRequest: Structure {
    /// When the call ended.
    public var time: Timestamp = Timestamp(secondsSinceEpoch: 0)
    /// The name of the client.
    public var client: String = ""
    /// The IP address of the client.
    public var address: String = ""
    /// The verb.
    public var verb: TrafficVerb = .other
    /// The key or the start of the range.
    public var key: String = ""
    /// Whether the request names a range.
    public var isRange: Bool = false
    /// The time from the request to the end of the answer, with any wait in the gateway.
    public var latency: Duration = .zero
    /// The size of the request.
    public var requestBytes: Int64 = 0
    /// The size of the answer.
    public var responseBytes: Int64 = 0
    /// The keys in the range.
    public var scannedKeys: Int64 = 0
    /// The member that got the request; empty if it was not sent.
    public var member: String = ""
    /// The gRPC status; 0 for success.
    public var code: Int = 0

    /// Creates an empty value.
    public init() {}

    /// The fields.
    public static let fields: [Field<NotableRequest>] = [
        Field("time", \.time, "When the call ended."),
        Field("client", \.client, "The name of the client."),
        Field("address", \.address, "The IP address of the client."),
        Field("verb", \.verb, "The verb."),
        Field("key", \.key, "The key or the start of the range."),
        Field("isRange", \.isRange, "Whether the request names a range."),
        Field(
            "latency", \.latency, "The time from the request to the end of the answer, with any wait in the gateway."),
        Field("requestBytes", \.requestBytes, "The size of the request."),
        Field("responseBytes", \.responseBytes, "The size of the answer."),
        Field("scannedKeys", \.scannedKeys, "The keys in the range."),
        Field("member", \.member, "The member that got the request; empty if it was not sent."),
        Field("code", \.code, "The gRPC status; 0 for success."),
    ]
}
