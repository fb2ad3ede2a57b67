import Model
import Pods
import Transport

/// One context of a kubeconfig: the address of the controller, the credentials and the namespace.
struct Kubeconfig: Sendable {
    let context: String
    /// The URL of the server, without its path.
    let server: String
    /// The URLs of further servers with the same records, without their paths; tried if the first one does not answer.
    let otherServers: [String]
    /// The path of the server's URL.
    ///
    /// It goes before the path of every request.
    let prefix: String
    /// The proxy of the cluster entry (`proxy-url`).
    let proxy: Endpoint.Proxy
    /// The trusted authority and the client certificate; nil for a server without TLS.
    let tls: TLSOptions?
    /// The credential of the user, apart from a client certificate.
    let credential: Credential
    /// The namespace for records that do not name one.
    let namespace: String
    /// The file with the context, for messages.
    let file: String
    /// Whether the server must identify itself as a Lodestone controller before the first request.
    let needsProof: Bool
    /// The command that starts the controller, for messages.
    let start: String
    /// Warnings for the user, such as a disabled certificate check.
    let warnings: [String]

    /// Reads a context of the kubeconfig; the current context if `context` is nil.
    ///
    /// - Throws: `APIError.unreachable` if there is no kubeconfig, `CommandFailure` with file and problem if it is
    ///   invalid.
    init(named file: String? = nil, context: String? = nil, in session: Session) throws {
        let set = try KubeconfigSet.find(named: file, context: context, in: session)
        try self.init(set, context: context)
    }

    /// Reads a context of a set of files.
    init(_ set: KubeconfigSet, context: String? = nil) throws {
        let first = set.files[0]
        guard let name = context ?? set.entries.current?.name else {
            throw first.failure("has no current-context; choose a context with --context NAME")
        }
        guard let entry = set.entries.entry(.contexts, name) else {
            throw (set.entries.current?.file ?? first).failure("has no context \"\(name)\"")
        }
        let clusterName = entry.content["cluster"]?.string ?? ""
        guard let cluster = set.entries.entry(.clusters, clusterName) else {
            throw entry.file.failure("has no cluster \"\(clusterName)\"")
        }
        var user: KubeconfigSet.Entry?
        if let userName = entry.text("user") {
            guard let found = set.entries.entry(.users, userName) else {
                throw entry.file.failure("has no user \"\(userName)\"")
            }
            user = found
        }
        guard let url = cluster.text("server") else {
            throw cluster.file.failure("has no server for the cluster \"\(clusterName)\"")
        }
        let address: KubeconfigServer = try KubeconfigServer(cluster: cluster, user: user)
        server = address.url
        prefix = address.prefix
        proxy = address.proxy
        tls = address.tls
        otherServers = Self.otherServers(of: cluster.content)
        namespace = entry.text("namespace") ?? "default"
        var credential = Credential.none
        if let user {
            credential = try Credential(user, isTrusted: set.place.kind != .nearby || user.file.isOurs)
        }
        self.credential = credential.withCluster(url, tls)
        self.context = name
        self.file = entry.file.shownAs
        needsProof = set.place.kind == .shared
        start = KubeconfigPlace.start(of: entry.file.path)
        warnings =
            address.skipsVerification
            ? [
                "the certificate of \(server) is not verified (insecure-skip-tls-verify); another server can read the "
                    + "credentials"
            ] : []
    }

    /// The extension of a cluster entry that names further servers; kubectl ignores it.
    static let serversExtension = "lodestone.dev/servers"

    private static func otherServers(of cluster: Value) -> [String] {
        let content = cluster["extensions"]?.array?.first { $0["name"]?.string == serversExtension }
        return (content?[path: "extension", "servers"]?.array ?? []).compactMap { server in
            // The path of the first server holds for all.
            server.string?.split(separator: "/", omittingEmptySubsequences: false).prefix(3).joined(separator: "/")
        }
    }
}

extension Credential {
    /// Adds the address and TLS settings of the server for a program that needs them (`provideClusterInfo`).
    fileprivate func withCluster(_ url: String, _ tls: TLSOptions?) -> Credential {
        guard case .program(var program) = self, program.wantsCluster else { return self }
        var cluster: Value = ["server": .string(url)]
        if let authority = tls?.certificateAuthority {
            cluster["certificate-authority-data"] = .string(Base64.encode(Array(authority.utf8)))
        }
        if let name = tls?.serverName { cluster["tls-server-name"] = .string(name) }
        if tls?.skipsVerification ?? false { cluster["insecure-skip-tls-verify"] = true }
        program.cluster = cluster
        return .program(program)
    }
}
