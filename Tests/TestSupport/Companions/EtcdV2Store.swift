import Etcd
public import Model
public import Transport

/// Writes to the v2 store of a member that runs with `--enable-v2`, as programs of that time did.
public struct EtcdV2Store: Sendable {
    /// The flag that members need.
    public static let arguments = ["--enable-v2"]

    private let client: HTTPClient
    private let authorization: [(name: String, value: String)]

    public init(engine: HTTPEngine, url: String, user: (name: String, password: String)? = nil) throws {
        client = HTTPClient(engine: engine, endpoint: try Endpoint(url: url))
        authorization =
            user.map { user in
                [("Authorization", "Basic \(Base64.encode([UInt8]("\(user.name):\(user.password)".utf8)))")]
            } ?? []
    }

    /// Writes a key; `more` are further parameters such as `("ttl", "5")`.
    @discardableResult
    public func put(_ path: String, _ value: String, _ more: (String, String)...) async throws -> Value {
        try await send("PUT", path, [("value", value)] + more)
    }

    /// Writes a key whose value is any bytes.
    public func put(_ path: String, bytes: [UInt8]) async throws {
        try await send("PUT", path, body: "value=" + Self.escaped(bytes))
    }

    /// Writes without a value: a directory, or a renewed time to live.
    @discardableResult
    public func touch(_ path: String, _ parameters: (String, String)...) async throws -> Value {
        try await send("PUT", path, parameters)
    }

    /// Adds an in-order key and returns its path.
    public func post(_ path: String, _ value: String) async throws -> String {
        try await send("POST", path, [("value", value)])[path: "node", "key"]?.string ?? ""
    }

    /// Deletes a key, or with `query` such as `recursive=true` a directory.
    @discardableResult
    public func delete(_ path: String, _ query: String = "") async throws -> Value {
        try await send("DELETE", path + (query.isEmpty ? "" : "?" + query), body: nil)
    }

    /// Adds the user `root` with a password and turns authentication of the v2 store on.
    public func enableAuthentication(password: String) async throws {
        let user = Value.object(["user": "root", "password": .string(password)])
        for (path, body) in [("users/root", user.json), ("enable", "")] {
            let response = try await client.send(
                HTTPClientRequest(
                    method: "PUT", path: "/v2/auth/\(path)", headers: [("Content-Type", "application/json")],
                    body: [UInt8](body.utf8)))
            guard response.status < 300 else { throw TestSupportError("\(path): \(response.status) \(response.text)") }
        }
    }

    /// Writes a part of a shape, with text of the same length for other bytes; a revocation leaves its keys.
    public func write(_ steps: ShapeSteps) async throws {
        try await steps.perform { step in
            switch step {
            case .put(let entries): for entry in entries { try await put(entry, "") }
            case .grant(_, let seconds, let entries): for entry in entries { try await put(entry, "&ttl=\(seconds)") }
            case .delete(let key): try await delete(Self.path(of: key))
            case .deleteAll(let prefix): try await delete("/" + prefix, "recursive=true")
            case .revoke, .compact: break
            }
        }
    }

    /// All keys in their order; those with a time to live have the lease 1.
    public func entries() async throws -> [ClusterContent.Entry] {
        var entries: [KeyValue] = []
        var nodes = try await send("GET", "/?recursive=true", body: nil)[path: "node", "nodes"]?.array ?? []
        while let node = nodes.popLast() {
            nodes += node["nodes"]?.array ?? []
            guard node["dir"] == nil, let key = node["key"]?.string else { continue }
            let value = Array((node["value"]?.string ?? "").utf8)
            entries.append(KeyValue(key: Array(key.utf8), value: value, lease: node["ttl"] == nil ? 0 : 1))
        }
        return entries.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(ClusterContent.Entry.init)
    }

    private func put(_ entry: KeyValue, _ parameters: String) async throws {
        let word = EtcdKey(Array(entry.value.prefix(12))).text
        let value = String(repeating: word, count: entry.value.count / max(word.utf8.count, 1))
        let request = HTTPClientRequest(
            method: "PUT", path: "/v2/keys\(Self.path(of: entry.key))?noValueOnSuccess=true",
            headers: authorization + [("Content-Type", "application/x-www-form-urlencoded")],
            body: Array("value=\(value)\(parameters)".utf8))
        let response = try await client.send(request)
        guard response.status < 300 else { throw TestSupportError("PUT: \(response.status) \(response.text)") }
    }

    private static func path(of key: [UInt8]) -> String {
        let text = String(decoding: key.prefix(4_000), as: UTF8.self)
        let isPlain = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "/") }
        return isPlain ? "/" + text : "/odd/k" + EtcdKey(Array(key.prefix(4_000))).text
    }

    private func send(_ method: String, _ path: String, _ form: [(String, String)]) async throws -> Value {
        let body = form.map { "\($0.0)=\(Self.escaped([UInt8]($0.1.utf8)))" }.joined(separator: "&")
        return try await send(method, path, body: body)
    }

    @discardableResult
    private func send(_ method: String, _ path: String, body: String?) async throws -> Value {
        let response = try await client.send(
            HTTPClientRequest(
                method: method, path: "/v2/keys" + path,
                headers: authorization + [("Content-Type", "application/x-www-form-urlencoded")],
                body: body.map { [UInt8]($0.utf8) }))
        guard response.status < 300 else {
            throw TestSupportError("\(method) \(path): \(response.status) \(response.text)")
        }
        return try Value(json: response.body)
    }

    private static func escaped(_ bytes: [UInt8]) -> String {
        bytes.reduce(into: "") { text, byte in
            let digits = String(byte, radix: 16)
            text += digits.utf8.count == 1 ? "%0\(digits)" : "%\(digits)"
        }
    }
}
