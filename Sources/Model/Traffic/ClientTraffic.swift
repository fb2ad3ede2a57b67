/// The traffic of one client: a user or a certificate at one address.
public struct ClientTraffic: Structure {
    public var name: String = ""
    public var user: String = ""
    public var certificateName: String = ""
    /// The IP address, without a port.
    public var address: String = ""
    /// The open connections; each counts for its last user.
    public var connections: Int = 0
    public var streams: Int = 0
    public var calls: Int = 0
    /// The calls among them that read a large or unknown range.
    public var lists: Int = 0
    /// The traffic in a second.
    public var perSecond: TrafficRates = TrafficRates()
    public var verb: TrafficVerb?
    public var prefix: String = ""
    /// The verb that causes most bytes of the client.
    public var heavyVerb: TrafficVerb?
    /// The prefix that causes most bytes of the client.
    public var heavyPrefix: String = ""
    public var recent: ClientLevel = ClientLevel()
    public var usual: ClientLevel = ClientLevel()

    public init() {}

    public static let fields: [Field<ClientTraffic>] = [
        Field("name", \.name, "The user, or else the name in the certificate, or else the address."),
        Field("user", \.user, "The user who logged in with a password."),
        Field("certificateName", \.certificateName, "The common name in the certificate."),
        Field("address", \.address, "The IP address, without a port."),
        Field(
            "connections", \.connections,
            "The open connections; each counts for its last user."),
        Field("streams", \.streams, "The open watch and keep-alive streams."),
        Field("calls", \.calls, "The calls that wait for an answer."),
        Field("lists", \.lists, "The calls among them that read a large or unknown range."),
        Field("perSecond", \.perSecond, "The traffic in a second."),
        Field("verb", \.verb, "The verb of most requests of the client."),
        Field("prefix", \.prefix, "The prefix of most requests of the client."),
        Field("heavyVerb", \.heavyVerb, "The verb that causes most bytes of the client."),
        Field("heavyPrefix", \.heavyPrefix, "The prefix that causes most bytes of the client."),
        Field("recent", \.recent, "The traffic of about the last minute."),
        Field("usual", \.usual, "The traffic of about the last hour, in which abnormal traffic counts little."),
    ]
}

/// The average traffic of a client in one second.
public struct ClientLevel: Structure {
    public var requests: Double = 0
    public var bytes: Double = 0

    public init() {}

    public static let fields: [Field<ClientLevel>] = [
        Field("requests", \.requests, "The requests."),
        Field("bytes", \.bytes, "The size of requests, answers and watch events."),
    ]
}

extension ClientTraffic {
    /// An estimate of the processors that the client occupies in etcd.
    ///
    /// The size of a list is known only from its answer, which can take long during a flood. So lists that wait count,
    /// except the first one, which may only wait for those of others.
    public var load: Double { perSecond.load + Double(max(0, lists - 1)) * 0.25 }

    /// Adds the traffic of the same client at another instance.
    mutating func add(_ other: ClientTraffic) {
        if other.perSecond.requests > perSecond.requests { (verb, prefix) = (other.verb, other.prefix) }
        if other.perSecond.bytes > perSecond.bytes { (heavyVerb, heavyPrefix) = (other.heavyVerb, other.heavyPrefix) }
        connections += other.connections
        streams += other.streams
        calls += other.calls
        lists += other.lists
        perSecond.add(other.perSecond)
        (recent.requests, recent.bytes) = (recent.requests + other.recent.requests, recent.bytes + other.recent.bytes)
        (usual.requests, usual.bytes) = (usual.requests + other.usual.requests, usual.bytes + other.usual.bytes)
    }
}
