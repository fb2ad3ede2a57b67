import Model
import NodeReading
import Pods
import Transport

/// Reads objects from a Kubernetes API server; only ``patch(_:_:)`` writes.
struct KubernetesReader: Sendable {
    /// A request that the server answered with 403 or 404, after which a search can continue.
    struct Refusal: Error, Equatable, CustomStringConvertible {
        let isForbidden: Bool
        let description: String
    }

    /// The source of the address and the credentials, for messages.
    let origin: String
    private let api: KubernetesAPI
    private let credentials: CredentialKeeper

    /// Finds the server as kubectl does: in a kubeconfig, or else by the service account of this Pod.
    ///
    /// - Throws: `CommandFailure` if there is neither, or if the kubeconfig is invalid.
    init(_ options: KubernetesOptions, timeout: Duration, files: NodeFiles = NodeFiles(), in session: Session)
        async throws
    {
        func client(_ endpoint: Endpoint, prefix: String) -> KubernetesAPI {
            KubernetesAPI(KubernetesAccess(endpoint: endpoint, prefix: prefix), timeout: timeout, engine: HTTPEngine())
        }
        let listed = session.environment["KUBECONFIG", default: ""].split(separator: ":").map(String.init)
        let usual = listed.isEmpty ? ["\(session.environment["HOME", default: ""])/.kube/config"] : listed
        let place = options.kubeconfig.map { KubeconfigPlace(files: [$0], kind: .named) }
        if let set = try KubeconfigSet(place ?? KubeconfigPlace(files: usual, kind: .shared), in: session) {
            guard options.context != nil || set.entries.current != nil else {
                throw set.files[0].failure("has no current-context; choose one with --kubernetes-context NAME")
            }
            let kubeconfig = try Kubeconfig(set, context: options.context)
            let opened = try await kubeconfig.open(in: session)
            api = client(opened.endpoints[0], prefix: kubeconfig.prefix)
            credentials = opened.credentials
            origin = kubeconfig.described
            return
        }
        func text(_ name: String) throws -> String? {
            try files.bytes(files.path("\(KubernetesAccess.accountDirectory)/\(name)"))
                .map { String(decoding: $0, as: UTF8.self) }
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
            url: KubernetesAccess.url(host: host, port: port), tls: TLSOptions(certificateAuthority: authority))
        api = client(endpoint, prefix: "")
        credentials = CredentialKeeper(.token(token.trimmed), in: session)
        origin = "the service account of this Pod"
    }

    /// Reads one object of the core group.
    ///
    /// - Throws: `Refusal`, or `CommandFailure` for all other errors.
    func get(_ plural: String, _ name: String, in namespace: String) async throws -> Value {
        try await read(
            KubernetesAPI.path(of: plural, apiVersion: "v1", in: namespace) + "/\(PercentEncoding.encode(name))")
    }

    /// Reads the objects with these labels; `namespace` is nil for all namespaces.
    ///
    /// - Throws: `Refusal`, or `CommandFailure` for all other errors.
    func list(
        _ plural: String, of apiVersion: String = "v1", in namespace: String?, labels: [String: String] = [:]
    ) async throws -> [Value] {
        let selector = PercentEncoding.encode(labels.map { "\($0)=\($1)" }.sorted().joined(separator: ","))
        let path = KubernetesAPI.path(of: plural, apiVersion: apiVersion, in: namespace) + "?labelSelector=\(selector)"
        let authorization: String? = try await credentials.authorization()
        var items: [Value] = []
        do throws(KubernetesError) {
            try await api.list(path, pageSize: 500, authorization: authorization) { items += $0["items"]?.array ?? [] }
        } catch {
            throw failure(error, "GET \(path)")
        }
        return items
    }

    /// Whether the server is a Lodestone controller, to which kubectl's current context may lead.
    func isLodestone() async -> Bool {
        (try? await read("/version"))?["gitVersion"]?.string?.contains("lodestone") == true
    }

    /// The failure for a server that is a Lodestone controller.
    var wrongServer: CommandFailure {
        CommandFailure(
            "\(origin) leads to a Lodestone controller, not to Kubernetes; choose another with "
                + "--kubernetes-context or --kubernetes-kubeconfig")
    }

    /// Changes an object by a merge patch, and returns it.
    ///
    /// - Throws: `Refusal`, or `CommandFailure` for all other errors.
    @discardableResult
    func patch(_ path: String, _ patch: Value) async throws -> Value { try await send("PATCH", path, patch) }

    private func read(_ path: String) async throws -> Value { try await send("GET", path, .none) }

    private func send(_ method: String, _ path: String, _ patch: Value?) async throws -> Value {
        let authorization: String? = try await credentials.authorization()
        do throws(KubernetesError) {
            return try await api.send(method, path, patch, as: .mergePatch, authorization: authorization)
        } catch {
            throw failure(error, "\(method) \(path)")
        }
    }

    private func failure(_ error: KubernetesError, _ request: String) -> any Error {
        if error.isNotJSON {
            return CommandFailure("the server of \(origin) is not Kubernetes: its answer is not JSON")
        }
        guard let status = error.status else {
            if Task.isCancelled { return CancellationError() }
            return CommandFailure("cannot reach Kubernetes with \(origin): \(error)", code: .unreachable)
        }
        let message: String = (error.foreignRefusal.map { APIRejection(code: status, body: $0).message } ?? "\(error)")
            .inert
        switch status {
        case 401: return CommandFailure("Kubernetes rejected the credentials of \(origin); they may be expired")
        case 403: return Refusal(isForbidden: true, description: "not allowed in Kubernetes: \(message)")
        case 404: return Refusal(isForbidden: false, description: message)
        default: return CommandFailure("Kubernetes answered \(status) to \(request): \(message)")
        }
    }
}
