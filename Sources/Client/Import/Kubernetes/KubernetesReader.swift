import Model
import Transport

/// Reads objects from a Kubernetes API server, and never writes.
struct KubernetesReader: Sendable {
    /// A request that the server answered with 403 or 404, after which a search can continue.
    struct Refusal: Error, Equatable, CustomStringConvertible {
        let isForbidden: Bool
        let description: String
    }

    private static let accountDirectory: String = "/var/run/secrets/kubernetes.io/serviceaccount"

    /// The source of the address and the credentials, for messages.
    let origin: String
    private let servers: APIServers
    private let prefix: String
    private let credentials: CredentialKeeper
    private let timeout: Duration

    /// Finds the server as kubectl does: in a kubeconfig, or else by the service account of this Pod.
    ///
    /// - Throws: `CommandFailure` if there is neither, or if the kubeconfig is invalid.
    init(_ options: KubernetesOptions, timeout: Duration, files: NodeFiles = NodeFiles(), in session: Session)
        async throws
    {
        self.timeout = timeout
        let listed = session.environment["KUBECONFIG", default: ""].split(separator: ":").map(String.init)
        let usual = listed.isEmpty ? ["\(session.environment["HOME", default: ""])/.kube/config"] : listed
        let place = options.kubeconfig.map { KubeconfigPlace(files: [$0], kind: .named) }
        if let set = try KubeconfigSet(place ?? KubeconfigPlace(files: usual, kind: .shared), in: session) {
            guard options.context != nil || set.current != nil else {
                throw set.files[0].failure("has no current-context; choose one with --kubernetes-context NAME")
            }
            let kubeconfig = try Kubeconfig(set, context: options.context)
            (servers, credentials) = try await kubeconfig.open(in: session)
            (prefix, origin) = (kubeconfig.prefix, kubeconfig.described)
            return
        }
        func text(_ name: String) throws -> String? {
            try files.bytes(files.path("\(Self.accountDirectory)/\(name)")).map { String(decoding: $0, as: UTF8.self) }
        }
        guard options.context == nil, let host = session.environment["KUBERNETES_SERVICE_HOST"],
            let token = try text("token"), let authority = try text("ca.crt")
        else {
            throw CommandFailure(
                "there is no kubeconfig of Kubernetes in \(usual.joined(separator: ", ")); name one with "
                    + "--kubernetes-kubeconfig FILE", code: .unreachable)
        }
        let port = session.environment["KUBERNETES_SERVICE_PORT", default: "443"]
        let endpoint = try Endpoint(
            url: "https://\(host.contains(":") ? "[\(host)]" : host):\(port)",
            tls: TLSOptions(certificateAuthority: authority))
        servers = APIServers([HTTPClient(engine: HTTPEngine(), endpoint: endpoint)])
        credentials = CredentialKeeper(.token(token.trimmed), in: session)
        (prefix, origin) = ("", "the service account of this Pod")
    }

    /// Reads one object of the core group.
    ///
    /// - Throws: `Refusal`, or `CommandFailure` for all other errors.
    func get(_ plural: String, _ name: String, in namespace: String) async throws -> Value {
        try await read("/api/v1/namespaces/\(namespace)/\(plural)/\(PercentEncoding.encode(name))")
    }

    /// Reads the objects with these labels, page by page; `namespace` is nil for all namespaces.
    ///
    /// - Throws: `Refusal`, or `CommandFailure` for all other errors.
    func list(
        _ plural: String, of group: String = "/api/v1", in namespace: String?, labels: [String: String] = [:]
    ) async throws -> [Value] {
        let selector = PercentEncoding.encode(labels.map { "\($0)=\($1)" }.sorted().joined(separator: ","))
        let path =
            "\(group)\(namespace.map { "/namespaces/\($0)" } ?? "")/\(plural)?limit=500&labelSelector=\(selector)"
        var (items, next): ([Value], String) = ([], "")
        repeat {
            let page = try await read("\(path)&continue=\(PercentEncoding.encode(next))")
            items += page["items"]?.array ?? []
            next = page[path: "metadata", "continue"]?.string ?? ""
        } while !next.isEmpty
        return items
    }

    /// Whether the server is a Lodestone controller, to which kubectl's current context may lead.
    func isLodestone() async -> Bool {
        (try? await read("/version"))?["gitVersion"]?.string?.contains("lodestone") == true
    }

    private func read(_ path: String) async throws -> Value {
        let request = HTTPClientRequest(
            path: prefix + path, headers: [("Accept", "application/json")], timeout: timeout)
        let authorization = try await credentials.authorization()
        let response: HTTPClientResponse
        do throws(HTTPClientError) {
            response = try await servers.send(request.carrying(authorization))
        } catch {
            try Task.checkCancellation()
            throw CommandFailure("cannot reach Kubernetes with \(origin): \(error)", code: .unreachable)
        }
        guard response.status != 200 else {
            // The parser's own message could quote a part of a Secret.
            guard let value = try? Value(json: response.body) else {
                throw CommandFailure("the server of \(origin) is not Kubernetes: its answer is not JSON")
            }
            return value
        }
        let message = APIRejection(code: response.status, body: response.body).message.inert
        switch response.status {
        case 401: throw CommandFailure("Kubernetes rejected the credentials of \(origin); they may be expired")
        case 403: throw Refusal(isForbidden: true, description: "not allowed in Kubernetes: \(message)")
        case 404: throw Refusal(isForbidden: false, description: message)
        default: throw CommandFailure("Kubernetes answered \(response.status) to GET \(path): \(message)")
        }
    }
}
