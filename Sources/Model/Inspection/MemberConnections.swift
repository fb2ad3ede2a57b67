/// The open connections to the client port of one member, as the kernel of its machine lists them.
public struct MemberConnections: Structure {
    public var member: String = ""
    /// The number of connections; nil if it is unknown.
    public var connections: Int64?
    /// The number of different client addresses; nil if it is unknown.
    public var addresses: Int64?
    /// The addresses with the most connections, the largest number first.
    public var clients: [ClientConnections] = []
    /// Why the numbers are unknown.
    public var message: String = ""

    /// The length of `clients`, which limits the size of the record.
    public static let mostClients: Int = 10

    /// Creates a value without numbers.
    public init() {}

    public static let fields: [Field<MemberConnections>] = [
        Field("member", \.member, "The name of the member."),
        Field("connections", \.connections, "The number of connections to the client port; missing if it is unknown."),
        Field("addresses", \.addresses, "The number of different client addresses; missing if it is unknown."),
        Field("clients", \.clients, "The ten addresses with the most connections, the largest number first."),
        Field("message", \.message, "Why the numbers are unknown."),
    ]
}

/// The connections from one address to one member.
public struct ClientConnections: Structure {
    /// The IP address, without a port.
    public var address: String = ""
    public var connections: Int64 = 0

    public init() {}

    public init(address: String, connections: Int64) {
        self.address = address
        self.connections = connections
    }

    public static let fields: [Field<ClientConnections>] = [
        Field("address", \.address, "The IP address, without a port."),
        Field("connections", \.connections, "The number of connections."),
    ]
}
