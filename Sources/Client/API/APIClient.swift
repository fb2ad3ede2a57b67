import Build
import Model
import Threads
import Transport

/// A client of the controller's Kubernetes-style API.
struct APIClient: Sendable {
    /// The form of the records in a response.
    enum Form: String {
        case records = "application/json"
        /// A table; the server defines its columns.
        case table = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json"
    }

    /// Records, with the revision of the store at which they were read.
    struct List: Sendable {
        var items: [Value]
        var resourceVersion: String
    }

    private let servers: APIServers
    let prefix: String
    private let credentials: CredentialKeeper
    private let proof: ServerProof?
    private var timeout: Duration
    private let caller: String
    private let start: String
    private var warn: @Sendable (String) throws -> Void
    /// Shows a line of a dry run's outline; nil if these lines are warnings.
    var showOutline: (@Sendable (String) throws -> Void)?
    /// Takes the records that this client writes; nil if the command does not print them.
    var result: CommandResult?
    /// The largest answer in bytes; nil for the usual limit.
    var answerLimit: Int?

    /// Creates a client.
    ///
    /// - Parameters:
    ///   - servers: The connections to the servers, which all have the same records.
    ///   - prefix: The path of the server's URL; it goes before every request path.
    ///   - credentials: The credentials of the user.
    ///   - proof: Checks that the server is a Lodestone controller before the first request; nil for no check.
    ///   - timeout: The time limit of a request.
    ///   - caller: The source of the credentials, for error messages: context and kubeconfig.
    ///   - start: The command that starts the controller, for error messages.
    ///   - warn: Shows a warning of the controller to the user.
    init(
        servers: APIServers, prefix: String, credentials: CredentialKeeper, proof: ServerProof? = nil,
        timeout: Duration, caller: String = "", start: String = "lodestone controller",
        warn: @escaping @Sendable (String) throws -> Void = { _ in }
    ) {
        self.caller = caller
        self.start = start
        self.warn = warn
        self.servers = servers
        self.prefix = prefix
        self.credentials = credentials
        self.proof = proof
        self.timeout = timeout
    }

    /// The URL of the server, for messages.
    var server: String { servers.current.endpoint.url }

    /// The same client, with another receiver of the controller's warnings.
    func warning(_ warn: @escaping @Sendable (String) throws -> Void) -> APIClient {
        var client = self
        client.warn = warn
        return client
    }

    /// The same client, with another time limit for each request.
    func waiting(upTo timeout: Duration) -> APIClient {
        var client: APIClient = self
        client.timeout = timeout
        return client
    }

    // MARK: Reading

    /// Reads one record, or the table with its row.
    func get(_ query: RecordQuery, as form: Form = .records) async throws -> Value {
        try await json("GET", query.path, accept: form)
    }

    /// Reads one record; nil if it does not exist.
    func find(_ query: RecordQuery) async throws -> Value? {
        // The caller needs the fields of a cluster to decode it, and they take as long to build as the first request.
        if query.kind == EtcdCluster.kind { _ = DetachedThread.attempt { _ = EtcdCluster.fields } }
        do {
            return try await get(query)
        } catch let error as APIError where error.isNotFound {
            return nil
        }
    }

    /// Reads all selected records, page by page.
    func list(_ query: RecordQuery) async throws -> List {
        var list = List(items: [], resourceVersion: "")
        try await pages(query, as: .records) { page in
            list.items += page["items"]?.array ?? []
            list.resourceVersion = page[path: "metadata", "resourceVersion"]?.string ?? ""
        }
        return list
    }

    /// Reads all selected records as one table.
    func table(_ query: RecordQuery) async throws -> RecordTable {
        var table = RecordTable(of: query.kind)
        try await pages(query, as: .table) { page in try table.append(page) }
        return table
    }

    private func pages(_ query: RecordQuery, as form: Form, _ take: (Value) throws -> Void) async throws {
        var next: String?
        repeat {
            let parameters = query.selection + [("limit", "500")] + (next.map { [("continue", $0)] } ?? [])
            let page = try await json("GET", query.collectionPath, parameters, accept: form)
            try take(page)
            next = page[path: "metadata", "continue"]?.string
        } while next?.isEmpty == false
    }

    // MARK: Writing

    func create(_ document: Value, _ query: RecordQuery, as manager: String = "lodestone", dryRun: Bool = false)
        async throws -> Value
    {
        try await json("POST", query.collectionPath, writing(dryRun, as: manager), body: document)
    }

    /// Replaces a record.
    ///
    /// The server rejects the request if the record has changed since `document` was read.
    func replace(_ document: Value, _ query: RecordQuery, dryRun: Bool = false) async throws -> Value {
        try await json("PUT", query.path, writing(dryRun), body: document)
    }

    /// Changes some fields of a record with a merge patch (RFC 7396).
    ///
    /// Other fields keep their current values.
    func patch(
        _ patch: Value, _ query: RecordQuery, as manager: String = "lodestone", dryRun: Bool = false
    ) async throws -> Value {
        try await json(
            "PATCH", query.path, writing(dryRun, as: manager), body: patch, type: "application/merge-patch+json")
    }

    /// Changes a record with JSON patch operations (RFC 6902).
    func patch(operations: [Value], _ query: RecordQuery, dryRun: Bool = false) async throws -> Value {
        try await json(
            "PATCH", query.path, writing(dryRun), body: .array(operations), type: "application/json-patch+json")
    }

    /// Requests the deletion of a record.
    ///
    /// With a `uid`, only the record with this uid is deleted, not a newer one with the same name. The result is the
    /// record if finalizers must run first, otherwise a `Status`.
    func delete(_ query: RecordQuery, dryRun: Bool = false, uid: String? = nil) async throws -> Value {
        guard let name = query.name, !name.isEmpty else {
            throw CommandFailure("the name of the \(query.kind.singular) to delete is empty")
        }
        let options = uid.map { uid -> Value in
            ["kind": "DeleteOptions", "apiVersion": "v1", "preconditions": ["uid": .string(uid)]]
        }
        return try await json("DELETE", query.path, dryRun ? [("dryRun", "All")] : [], body: options)
    }

    /// Sends a part of the snapshot for a new cluster, and returns how many bytes the controller has received.
    func send(snapshot bytes: [UInt8], at offset: Int, _ query: RecordQuery) async throws -> Int {
        try await send(bytes, at: offset, to: query.path + "/snapshot")
    }

    /// Sends a part of a file, and returns how many bytes the controller has received.
    func send(_ bytes: [UInt8], at offset: Int, to path: String) async throws -> Int {
        let answer = try await send(
            "PUT", path, [("offset", "\(offset)")], accept: .records, body: bytes,
            type: "application/octet-stream")
        return Int((try? Value(json: answer))?["received"]?.integer ?? Int64(offset + bytes.count))
    }

    private func writing(_ dryRun: Bool, as manager: String = "lodestone") -> [(String, String)] {
        [("fieldManager", manager), ("fieldValidation", "Strict")] + (dryRun ? [("dryRun", "All")] : [])
    }

    /// Reads the text of a path that all versions of the controller serve, such as `/readyz`.
    func text(_ path: String) async throws -> String {
        try await proveServer()
        let request: HTTPClientRequest = request("GET", path, [], accept: .records)
        return try await authorized { try accepted(try await exchange(request.carrying($0))) }.text
    }

    /// Reads the version and the commit of the controller; nil if the server is no Lodestone controller.
    func version() async throws -> (number: String, commit: String)? {
        let document: Value = try Value(json: try await text("/version"))
        // The version for kubectl begins with that of the Kubernetes API.
        guard let text = document["gitVersion"]?.string, let name = text.firstRange(of: "lodestone-") else {
            return nil
        }
        return (String(text[name.upperBound...]), document["gitCommit"]?.string ?? "")
    }

    /// Checks that the controller answers, and is not too old for this command.
    func requireSupportedController() async throws {
        _ = try await send("GET", "/version", [], accept: .records, body: nil)
    }

    /// Reads a response that is not JSON, such as a profile.
    func bytes(_ path: String, _ parameters: [(String, String)]) async throws -> [UInt8] {
        try await send("GET", path, parameters, accept: .records, body: nil)
    }

    /// Reads the findings about the controller's own machine.
    ///
    /// They belong to no record.
    func findings() async throws -> [Finding] {
        try (try await json("GET", "/findings")["findings"]?.array ?? []).map { document in
            var decoding: Decoding = .notingUnknown
            guard var finding = Finding.decode(document, &decoding) else {
                throw APIError.unreadable(decoding.problems.first?.description ?? "")
            }
            // An unknown severity must not pass as information.
            if decoding.leftOut.contains(where: { $0.reason == .unsupported }) {
                finding.severity = max(finding.severity, .warning)
            }
            return finding
        }
    }

    /// Reads the state of the controller's own backup.
    func selfBackup() async throws -> SelfBackupReport? {
        SelfBackupReport(inFindings: try await json("GET", "/findings"))
    }

    /// The etcd versions that are installed on the controller's machine.
    func etcdVersions() async throws -> [String] {
        (try await json("GET", "/etcd-versions")["versions"]?.array ?? []).compactMap(\.string)
    }

    /// The checksums of the release archives that the controller has.
    func releaseArchives() async throws -> [String] {
        do {
            return (try await json("GET", EtcdRelease.archivesPath)["archives"]?.array ?? []).compactMap(\.string)
        } catch let error as APIError where error.isForbidden {
            throw CommandFailure("only administrators can add, list and remove releases of etcd (\(error))")
        }
    }

    /// The deleted clusters of a namespace whose data is still there.
    func deletedClusters(in namespace: String) async throws -> [DeletedCluster] {
        let document = try await json("GET", "/deleted-clusters", [("namespace", namespace)])
        var decoding = Decoding.ignoringUnknownFields
        return (document["clusters"]?.array ?? []).compactMap { DeletedCluster.decode($0, &decoding) }
    }

    // MARK: Requests

    func json(
        _ method: String, _ path: String, _ parameters: [(String, String)] = [], accept: Form = .records,
        body: Value? = nil, type: String = "application/json"
    ) async throws -> Value {
        let bytes = try await send(method, path, parameters, accept: accept, body: body?.jsonBytes, type: type)
        let answer: Value
        do {
            answer = try Value(json: bytes)
        } catch {
            throw APIError.unintelligible(
                "\(server) sent a response that is not JSON; is it a Lodestone controller? (\(error))")
        }
        if let result, method != "GET", path.hasPrefix("/api") {
            result.track(answer, from: parameters.contains { $0.0 == "dryRun" } ? nil : self)
        }
        return answer
    }

    private func send(
        _ method: String, _ path: String, _ parameters: [(String, String)], accept: Form, body: [UInt8]?,
        type: String = "application/json"
    ) async throws -> [UInt8] {
        try await proveServer()
        var request = request(method, path, parameters, accept: accept)
        if let answerLimit { request.maximumAnswerByteCount = answerLimit }
        if let body {
            request.body = body
            request.headers.append((name: "Content-Type", value: type))
        }
        return try await authorized { authorization in
            let response: HTTPClientResponse = try await exchange(request.carrying(authorization))
            try await requireSupportedController(response.head)
            return try accepted(response).body
        }
    }

    /// Refuses the answer of a controller that is too old: it ignores the parameters that it does not know.
    private func requireSupportedController(_ head: HTTPClientHead) async throws {
        guard head.isOfOutdatedController else { return }
        guard let version = try await version() else {
            throw APIError.unintelligible("\(server) is not a Lodestone controller")
        }
        throw OutdatedProgram("the controller at \(server)", version: version.number).map(APIError.outdated)
            ?? APIError.unintelligible(
                "an answer of \(server) lacks the header \(OutdatedProgram.versionHeader); upgrade all controllers "
                    + "behind this address, and let proxies pass the header")
    }

    /// Sends a request with the credentials.
    ///
    /// If the server rejects them, the client renews them and retries once.
    private func authorized<Result>(_ send: (String?) async throws -> Result) async throws -> Result {
        do {
            return try await send(try await credentials.authorization())
        } catch let error as APIError where error.status?.code == 401 {
            guard try await credentials.renewAfterRefusal() else { throw error }
            return try await send(try await credentials.authorization())
        }
    }

    /// Checks that the server is a Lodestone controller, if the kubeconfig requires it.
    ///
    /// The check sends no credentials.
    private func proveServer() async throws {
        try await proof?.demand {
            try accepted(try await exchange(request("GET", "/version", [], accept: .records))).body
        }
    }

    private func exchange(_ request: HTTPClientRequest) async throws -> HTTPClientResponse {
        do throws(HTTPClientError) {
            return try await servers.send(request)
        } catch {
            throw failure(error)
        }
    }

    /// Throws the refusal in a response, or shows its warnings.
    private func accepted(_ response: HTTPClientResponse) throws -> HTTPClientResponse {
        guard (200..<300).contains(response.status) else {
            throw refusal(response.status, response.body)
        }
        for warning in ServerWarning.all(in: response.head) {
            if warning.isOutline, let showOutline { try showOutline(warning.text) } else { try warn(warning.text) }
        }
        return response
    }

    private func request(
        _ method: String, _ path: String, _ parameters: [(String, String)], accept: Form
    ) -> HTTPClientRequest {
        let query = parameters.map { "\($0.0)=\(PercentEncoding.encode($0.1))" }.joined(separator: "&")
        return HTTPClientRequest(
            method: method, path: prefix + path + (query.isEmpty ? "" : "?\(query)"),
            headers: [
                (name: "Accept", value: accept.rawValue), (name: OutdatedProgram.versionHeader, value: Version.current),
            ], timeout: timeout)
    }

    private func refusal(_ status: Int, _ body: [UInt8]) -> APIError {
        var refusal = APIRejection(code: status, body: body)
        if status == 401 { refusal.caller = caller }
        return .refused(refusal)
    }

    private func failure(_ error: HTTPClientError) -> any Error {
        switch error.kind {
        case .cancelled: CancellationError()
        case .unavailable where error.isUntrusted:
            CommandFailure("cannot reach the controller: \(error)", code: .unreachable)
        case .deadlineExceeded, .unavailable:
            APIError.unreachable(
                "cannot reach the controller: \(error); if it is not running, start it with \"\(start)\"")
        case .invalidRequest, .tooLong: APIError.unintelligible("\(error)")
        }
    }

    // MARK: Watching

    /// Watches a collection from a revision on.
    ///
    /// Without a revision the stream begins with all existing records.
    ///
    /// The server may close the stream at any time. This is not an error: watch again from the last revision.
    func watch(
        _ query: RecordQuery, from resourceVersion: String, as form: Form = .records
    ) async throws -> WatchEventReader {
        let parameters =
            query.asCollection.selection + [
                ("watch", "true"), ("resourceVersion", resourceVersion.isEmpty ? "0" : resourceVersion),
                ("allowWatchBookmarks", "true"),
            ]
        return WatchEventReader(try await open(query.collectionPath, parameters, accept: form))
    }

    /// Opens a response that the server sends in parts.
    func open(
        _ path: String, _ parameters: [(String, String)], accept: Form = .records
    ) async throws -> HTTPClientStream {
        try await proveServer()
        return try await authorized { authorization in
            let stream: HTTPClientStream
            do throws(HTTPClientError) {
                stream = try await servers.stream(
                    request("GET", path, parameters, accept: accept).carrying(authorization))
            } catch {
                throw failure(error)
            }
            try await requireSupportedController(stream.head)
            guard stream.status == 200 else {
                var body: [UInt8] = []
                for try await chunk in stream { body += chunk }
                throw refusal(stream.status, body)
            }
            return stream
        }
    }
}

extension APIClient {
    func records<Record: Resource>(_ query: RecordQuery) async throws -> [Record] {
        try await list(query).items.map { try Record(answer: $0) }
    }

    /// The gateways of a namespace, or of all; none if the user may not list it.
    func gateways(in namespace: String?) async throws -> [EtcdGateway] { try await visible(in: namespace) }

    /// The records of a namespace, or of all; none if the user may not list it.
    func visible<Record: Resource>(in namespace: String?) async throws -> [Record] {
        do {
            return try await records(RecordQuery(Record.kind, namespace: namespace))
        } catch let error as APIError where error.isForbidden {
            return []
        }
    }
}
