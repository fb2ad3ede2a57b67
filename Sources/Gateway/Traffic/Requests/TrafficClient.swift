public import Model

/// Who sends a request; it is created once for a connection and login, not for each request.
public struct TrafficClient: Hashable, Sendable {
    /// The etcd user of the token; empty if there is none or it is not known.
    public let user: String
    /// The common name of the verified client certificate; empty if there is none.
    public let certificateName: String
    /// The address of the connection, without its port.
    public let address: TrafficAddress
    /// A hash of user, certificate name and address.
    public let id: UInt64

    public init(user: String = "", certificateName: String = "", address: TrafficAddress) {
        self.user = user
        self.certificateName = certificateName
        self.address = address
        var hash = ByteHash()
        hash.add(user.utf8)
        hash.add(certificateName.utf8)
        hash.add(address.high)
        hash.add(address.low)
        id = hash.value
    }

    /// The user, or else the certificate name, or else the address.
    public var name: String {
        !user.isEmpty ? user : !certificateName.isEmpty ? certificateName : address.description
    }

    public func hash(into hasher: inout Hasher) { hasher.combine(id) }
}
