/// The first line and the header fields of a request.
///
/// It is a class, so that an exchange can release all of it at the end.
final class HTTPRequestHead: Sendable {
    let method: String
    let rawPath: String
    let rawQuery: [HTTPServerField]
    let headers: [HTTPServerField]
    let client: HTTPServerClient
    /// The size in bytes as received.
    let size: Int

    init(
        method: String, rawPath: String, rawQuery: [HTTPServerField], headers: [HTTPServerField],
        client: HTTPServerClient, size: Int
    ) {
        self.method = method
        self.rawPath = rawPath
        self.rawQuery = rawQuery
        self.headers = headers
        self.client = client
        self.size = size
    }

    /// The announced length of the body; nil if there is no body or it is chunked.
    var contentLength: Int? {
        headers.first { $0.isNamed("content-length") }.flatMap { Int($0.value) }
    }

    /// The complete request; nil if its path or query is not valid percent-encoded UTF-8.
    func request(body: [UInt8]) -> HTTPServerRequest? {
        var path: [String] = []
        for segment in rawPath.utf8.split(separator: UInt8(ascii: "/")) {
            guard let decoded = PercentEncoding.decode(String(Substring(segment)), plusIsSpace: false) else {
                return nil
            }
            path.append(decoded)
        }
        var query: [HTTPServerField] = []
        for item in rawQuery {
            guard let name = PercentEncoding.decode(item.name, plusIsSpace: true),
                let value = PercentEncoding.decode(item.value, plusIsSpace: true)
            else { return nil }
            query.append(HTTPServerField(name, value))
        }
        return HTTPServerRequest(
            method: method, path: path, rawPath: rawPath, query: query, headers: headers, body: body,
            client: client)
    }
}
