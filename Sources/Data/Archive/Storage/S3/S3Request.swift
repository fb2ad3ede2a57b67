import Crypto
import Model
import Transport

/// A request to an object storage that is not signed yet.
package struct S3Request: Sendable {
    /// The SHA-256 of an empty body.
    private static let emptyDigest = Hex.encode(SHA256.hash([UInt8]()))
    private static let md5Field = "Content-MD5"

    /// The HTTP method, such as GET or PUT.
    let method: String
    /// The name of the object within the bucket; nil for the bucket itself.
    let name: String?
    /// The query parameters.
    ///
    /// They are sorted before they are signed and sent.
    var query: [String: String] = [:]
    /// The header fields, except those of the signature.
    package var headers: [(name: String, value: String)] = []
    private(set) var body: [UInt8]?
    /// The SHA-256 of the body in hexadecimal, which the server compares with the received body.
    private(set) var digest = Self.emptyDigest
    /// Whether the request can be sent twice without harm.
    var isIdempotent = true
    /// How long the server may send nothing; nil for the default.
    var silence: Duration?

    /// Creates a request for an object or for the bucket.
    package init(_ method: String, _ name: String? = nil, query: [String: String] = [:]) {
        self.method = method
        self.name = name
        self.query = query
    }

    package mutating func setBody(_ bytes: [UInt8]) {
        body = bytes
        digest = Hex.encode(SHA256.hash(bytes))
    }

    /// Adds the MD5 digest that some buckets also require.
    ///
    /// Returns false if this system does not permit MD5.
    package mutating func addMD5() -> Bool {
        guard !headers.contains(where: { $0.name == Self.md5Field }) else { return false }
        guard let digest = MD5.hash(body ?? []) else { return false }
        headers.append((Self.md5Field, Base64.encode(digest)))
        return true
    }

    func signed(for place: S3Place, with renewed: S3Credentials? = nil, at time: Timestamp, _ options: S3Options)
        -> HTTPClientRequest
    {
        let credentials: S3Credentials = renewed ?? place.credentials
        let path = place.path(of: name)
        // The signature requires the parameters in the order of their encoded names. Servers encode path and query
        // again before they check it ("URI encode" in AWS Signature Version 4), so any other encoding fails.
        let query = query.map { "\(PercentEncoding.encode($0.key))=\(PercentEncoding.encode($0.value))" }.sorted()
            .joined(separator: "&")
        let signer = S3Signer(credentials: credentials, region: place.region)
        let token = credentials.sessionToken.map { [("x-amz-security-token", $0)] } ?? []
        let fields = signer.sign(
            method: method, path: path, query: query, headers: [("Host", place.host)] + token + headers,
            digest: digest, at: time)
        var request = HTTPClientRequest(
            method: method, path: query.isEmpty ? path : "\(path)?\(query)", headers: fields, body: body,
            timeout: options.connectTimeout, idleTimeout: max(silence ?? .zero, options.silence),
            awaitsPermission: (body?.count ?? 0) >= 1 << 20)
        request.isIdempotent = isIdempotent
        return request
    }
}
