import HTTP2
import Model
import Transport

struct MemberAddress: Equatable {
    let host: String
    let port: Int
    let usesTLS: Bool

    init(_ member: GatewayMember) throws(GatewayError) {
        do {
            let endpoint = try Endpoint(url: member.endpoint)
            (host, port, usesTLS) = (endpoint.host, endpoint.port, endpoint.scheme == .https)
        } catch {
            throw GatewayError("cluster.members: \(error)")
        }
    }

    /// The pseudo-headers that all calls have.
    var requestHead: HTTP2Headers {
        let authority = host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
        return HTTP2Headers([(":method", "POST"), (":scheme", usesTLS ? "https" : "http"), (":authority", authority)])
    }
}
