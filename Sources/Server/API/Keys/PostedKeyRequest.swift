import Model
import Transport

/// A read of keys whose parameters are in the body of a POST, because a long key does not fit into a URL.
///
/// The names of many clusters whose trends are read do not fit either.
enum PostedKeyRequest {
    /// The largest body with any content, in bytes; it is read before the user is known.
    private static let limit: Int = 256 << 10
    /// A larger body has only a few long values, which are cheap to read: a key can fill a whole request of etcd.
    private static let mostValues: Int = 32

    /// The GET that a request stands for; other requests stay unchanged.
    ///
    /// Rights, limits and the audit log then treat both forms alike.
    static func resolving(_ request: HTTPServerRequest, kinds: KindIndex) -> HTTPServerRequest {
        guard request.method == "POST" else { return request }
        switch try? Route(path: request.path, kinds: kinds) {
        case .keys?, .value?, .changes?, .fleetTrends?: break
        default: return request
        }
        guard request.body.count <= limit || request.body.count(where: { $0 == UInt8(ascii: ",") }) < mostValues
        else { return request }
        guard let members = (try? Value(json: request.body))?.members else { return request }
        let parameters = members.map { HTTPServerField($0.key, $0.value.string ?? $0.value.json) }
        return HTTPServerRequest(
            method: "GET", path: request.path, rawPath: request.rawPath, query: parameters + request.query,
            headers: request.headers, client: request.client)
    }
}
