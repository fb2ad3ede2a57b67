/// The limits that each bucket of a rule gets; a class without any lets its requests pass.
public struct TrafficClass: Structure {
    public var name: String = ""
    /// The requests per second; nil for no limit.
    public var rate: Double?
    /// The requests that pass at once after a quiet time; nil for those of one second.
    public var burst: Int?
    /// The requests that run at the same time; nil for no limit.
    public var maxInFlight: Int?
    /// The bytes of requests and answers per second; nil for no limit.
    public var bytesPerSecond: ByteCount?
    public var maxWait: Duration = .seconds(5)

    /// Creates a class without limits.
    public init() {}

    public static let fields: [Field<TrafficClass>] = [
        Field("name", \.name, "The name that rules use. A class with only a name limits nothing.", required: true),
        Field(
            "rate", \.rate, "The requests per second, such as 20 or 0.5, for all instances of the gateway together.",
            .within(0.001, 1_000_000)),
        Field(
            "burst", \.burst, "The requests that pass at once after a quiet time; by default those of one second.",
            .range(1...1_000_000)),
        Field(
            "maxInFlight", \.maxInFlight,
            "The requests that run at the same time. Each instance of the gateway allows at least one.",
            .range(1...1000)),
        Field(
            "bytesPerSecond", \.bytesPerSecond,
            "The bytes of requests and answers per second. A large answer passes whole, and later requests wait.",
            Rule { $0.bytes < 1024 ? (.invalid, "\($0) is too small; use at least 1Ki") : nil }),
        Field(
            "maxWait", \.maxWait,
            "How long a request waits before it is rejected; 0s rejects at once. A request with a deadline waits at "
                + "most half of its time.", .between(.zero, .seconds(60))),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        guard burst != nil, rate == nil else { return [] }
        return [
            FieldProblem(path.appending("rate"), .required, "must be given, because burst has no effect without it")
        ]
    }
}
