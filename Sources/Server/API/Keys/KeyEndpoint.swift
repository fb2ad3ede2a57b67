import Model
import Transport

/// Serves the keys of a cluster: `GET .../etcdclusters/NAME/keys`, and `.../value` for one value.
///
/// Keys in parameters and answers are in base64url, because they can be any bytes. Values of Secrets are masked here,
/// before anything is sent.
struct KeyEndpoint: Sendable {
    /// The largest part of a value in one answer unless the request names a limit, in bytes.
    static let partSize = 64 << 10
    /// The largest number of versions in a history.
    private static let mostVersions = 50

    let access: AccessControl
    let keys: ClusterKeys

    /// The action whose right a reader of keys needs.
    static func listing(_ cluster: String, in namespace: String) -> AccessAttributes {
        AccessAttributes(.get, EtcdCluster.kind, namespace: namespace, name: cluster, subresource: "keys")
    }

    /// The action whose right a reader of a value needs.
    static func reading(_ cluster: String, in namespace: String, isRevealed: Bool = false) -> AccessAttributes {
        AccessAttributes(
            isRevealed ? .reveal : .get, EtcdCluster.kind, namespace: namespace, name: cluster, subresource: "values")
    }

    /// Responds with a page of keys.
    func keys(
        _ request: HTTPServerRequest, _ cluster: String, in namespace: String
    ) async throws(APIStatus) -> HTTPServerResponse {
        var query = try Self.query(request, cluster, in: namespace)
        query.prefix = try Self.key("prefix", in: request) ?? []
        query.after = try Self.key("after", in: request)
        if let delimiter = try Self.key("delimiter", in: request) {
            guard delimiter.count == 1 else { throw APIStatus(.badRequest, "delimiter: give one byte in base64url") }
            query.delimiter = delimiter.first
        }
        query.limit = Int(try Self.number("limit", in: 1...Int64(KeyQuery.mostKeys), request) ?? 100)
        return Self.response(json: try await Self.answering(query, keys.page).json(listing: "keys", \.keys))
    }

    /// Responds with the value of a key, or with a part of it.
    ///
    /// - Throws: `.forbidden` if the user may reveal values but not read them.
    func value(
        _ request: HTTPServerRequest, _ cluster: String, in namespace: String, of requester: Requester
    ) async throws(APIStatus) -> HTTPServerResponse {
        try access.require(Self.reading(cluster, in: namespace), of: requester)
        var query = try Self.query(request, cluster, in: namespace)
        guard let key = try Self.key("key", in: request), !key.isEmpty else {
            throw APIStatus(.badRequest, "key: give the key in base64url")
        }
        query.prefix = key
        query.limit = Int(try Self.number("history", in: 0...Int64(Self.mostVersions), request) ?? 0)
        query.findsDeleted = request.isOn("deleted")
        query.readsLog = request.isOn("log")
        let stored = try await Self.answering(query, keys.value)
        let decoded = StoredValue(stored.value, of: key)
        var content = KeyContent()
        content.entry = stored.entry
        content.revision = stored.revision
        content.size = stored.value.count
        content.type = decoded.type
        content.history = stored.history
        content.historyEnd = stored.historyEnd
        content.deleteRevision = stored.deleteRevision
        content.source = stored.source
        let isRevealed = request.isOn("reveal")
        content.isMasked = decoded.isSecret && !isRevealed
        content.format = try Self.format(request) ?? (decoded.document == nil ? .raw : .yaml)
        if let bytes = try decoded.content(as: content.format, isRevealed: isRevealed) {
            let start = Int(try Self.number("offset", in: 0...Int64(bytes.count), request) ?? 0)
            // A part must have room for a character.
            let limit: Int64? = try Self.number("limit", in: 4...Int64.max, request)
            content.take(bytes, from: start, limit: limit.map { Int($0) } ?? Self.partSize)
        }
        return Self.response(content.encoded)
    }

    /// Values and names must stay in no cache.
    static func response(_ document: Value) -> HTTPServerResponse { response(json: document.jsonBytes) }

    static func response(json: consuming [UInt8]) -> HTTPServerResponse {
        json.append(UInt8(ascii: "\n"))
        return HTTPServerResponse(
            status: 200,
            headers: [
                HTTPServerField("Content-Type", "application/json"), HTTPServerField("Cache-Control", "no-store"),
            ], body: .bytes(json))
    }

    // MARK: Parameters

    private static func query(
        _ request: HTTPServerRequest, _ cluster: String, in namespace: String
    ) throws(APIStatus) -> KeyQuery {
        guard request.method == "GET" else { throw .methodNotAllowed }
        var query = KeyQuery()
        (query.namespace, query.cluster) = (namespace, cluster)
        query.revision = try number("revision", in: 1...Int64.max, request)
        query.past = try PastParameters.point(in: request)
        guard query.revision == nil || query.past == nil else {
            throw APIStatus(.badRequest, "revision: it reads the cluster; use atRevision to read backups")
        }
        return query
    }

    static func key(_ name: String, in request: HTTPServerRequest) throws(APIStatus) -> [UInt8]? {
        guard let text = request.query(name), !text.isEmpty else { return nil }
        guard let key = EtcdKey(encoded: text) else {
            throw APIStatus(.badRequest, "\(name): \"\(text)\" is not base64url")
        }
        return key.bytes
    }

    static func number(
        _ name: String, in range: ClosedRange<Int64>, _ request: HTTPServerRequest
    ) throws(APIStatus) -> Int64? {
        guard let text = request.query(name), !text.isEmpty else { return nil }
        guard let number = Int64(text), range.contains(number) else {
            let most = range.upperBound == .max ? "" : " and at most \(range.upperBound)"
            throw APIStatus(.badRequest, "\(name): \"\(text)\" is not a number of at least \(range.lowerBound)\(most)")
        }
        return number
    }

    private static func format(_ request: HTTPServerRequest) throws(APIStatus) -> KeyFormat? {
        guard let text = request.query("format"), !text.isEmpty else { return nil }
        guard let format = KeyFormat(rawValue: text) else {
            let words = KeyFormat.allCases.map(\.rawValue).joined(separator: ", ")
            throw APIStatus(.badRequest, "format: \"\(text)\" is not supported; use one of \(words)")
        }
        return format
    }

    // MARK: Errors

    static func answering<Answer>(
        _ query: KeyQuery, _ read: (KeyQuery) async throws(KeyReadingError) -> Answer
    ) async throws(APIStatus) -> Answer {
        do throws(KeyReadingError) {
            return try await read(query)
        } catch {
            throw refusal(error, of: query.cluster)
        }
    }

    static func refusal(_ error: KeyReadingError, of cluster: String) -> APIStatus {
        let details = APIStatus.Details(EtcdCluster.kind, name: cluster)
        return switch error.reason {
        case .notFound: APIStatus(.notFound, error.message, details: details)
        case .compacted: APIStatus(.expired, error.message, details: details)
        case .invalid: APIStatus(.badRequest, error.message, details: details)
        case .conflict: APIStatus(.conflict, error.message, details: details)
        case .busy: .tooMany(error.message, 1)
        case .unavailable: APIStatus(.serviceUnavailable, error.message, details: details)
        }
    }
}

extension KeyContent {
    /// Takes the part of some bytes that begins at a place, as text if it is text.
    mutating func take(_ bytes: [UInt8], from start: Int, limit: Int) {
        var end = start + min(limit, bytes.count - start)
        // A character of several bytes stays in one part. Other data has no such sequence of four bytes to respect.
        var back = 0
        while end < bytes.count, back < 3, bytes[end] & 0xC0 == 0x80 {
            end -= 1
            back += 1
        }
        let part = Array(bytes[start..<end])
        if let text = String(validating: part, as: UTF8.self) {
            self.text = text
        } else {
            self.bytes = Base64.encode(part)
        }
        next = end < bytes.count ? end : nil
    }
}
