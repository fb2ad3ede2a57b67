/// One slow or large request, without its values.
public struct NotableRequest: Structure {
    public var time: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var client: String = ""
    public var address: String = ""
    public var verb: TrafficVerb = .other
    public var key: String = ""
    public var isRange: Bool = false
    public var latency: Duration = .zero
    public var requestBytes: Int64 = 0
    public var responseBytes: Int64 = 0
    public var scannedKeys: Int64 = 0
    /// The member that got the request; empty if it was not sent.
    public var member: String = ""
    /// The gRPC status; 0 for success.
    public var code: Int = 0

    public init() {}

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
