import Model
import Traffic

/// The other side of a client's connection.
final class Peer {
    let id: UInt64
    let address: TrafficAddress
    /// The common name of its verified certificate; empty if it has none.
    let certificateName: String
    /// The client of the calls without a token.
    let client: TrafficClient
    /// What its first call said about its software.
    var userAgent: String = ""
    /// The number of its open calls.
    var calls: Int = 0
    private var recent: (token: [UInt8], client: TrafficClient)?

    init(id: UInt64, address: TrafficAddress, certificateName: String) {
        (self.id, self.address, self.certificateName) = (id, address, certificateName)
        client = TrafficClient(certificateName: certificateName, address: address)
    }

    /// The peer of the gateway's own calls.
    static var gateway: Peer { Peer(id: 0, address: TrafficAddress(ipv4: 0), certificateName: "") }

    /// The client of the last call with a token, or else that of the connection.
    var lastClient: TrafficClient { recent?.client ?? client }

    func client(token: [UInt8], _ tokens: TokenMarks) -> TrafficClient {
        if let recent, recent.token == token { return recent.client }
        let client = TrafficClient(user: tokens.user(of: token), certificateName: certificateName, address: address)
        recent = (token, client)
        return client
    }
}
