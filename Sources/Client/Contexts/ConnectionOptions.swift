import Crypto
import Model
import Observers
import Transport

/// The options with which a command finds the controller.
struct ConnectionOptions: Sendable {
    /// The kubeconfig; if not given, the first one in the usual places.
    var kubeconfig: String?
    /// The context of the kubeconfig; the current context if not given.
    var context: String?
    /// The namespace; that of the context if not given.
    var namespace: String?
    /// The time limit of one request.
    var requestTimeout = Duration.seconds(30)

    static let options: [CommandOption<ConnectionOptions>] = [
        CommandOption(
            "kubeconfig", \.kubeconfig, placeholder: "FILE", environment: "LODESTONE_KUBECONFIG",
            "Kubeconfig with the address and credentials of the controller"),
        CommandOption(
            "context", \.context, placeholder: "NAME", completing: .contexts,
            "Context of the kubeconfig; its current context if not given"),
        CommandOption(
            "namespace", short: "n", \.namespace, placeholder: "NAME", environment: "LODESTONE_NAMESPACE",
            completing: .namespaces,
            "Namespace; that of the context if not given, usually \"default\""),
        CommandOption("request-timeout", \.requestTimeout, "Time limit of one request"),
    ]

    /// The options for requests that wait while the controller fetches a backup, unless the user has set a time limit.
    var forBackups: ConnectionOptions {
        var options = self
        if requestTimeout == ConnectionOptions().requestTimeout { options.requestTimeout = .seconds(900) }
        return options
    }

    /// Reads the context that these options select.
    ///
    /// - Throws: `APIError.unreachable` if there is no kubeconfig, `CommandFailure` if it is invalid.
    func kubeconfig(in session: Session) throws -> Kubeconfig {
        try Kubeconfig(named: kubeconfig, context: context, in: session)
    }

    /// Reads the kubeconfig and creates a client.
    ///
    /// The client connects with its first request.
    ///
    /// - Throws: `APIError.unreachable` if there is no kubeconfig, `CommandFailure` if it is invalid.
    func connect(in session: Session) async throws -> Connection {
        let kubeconfig = try kubeconfig(in: session)
        let (endpoints, credentials) = try await kubeconfig.open(in: session)
        let engine: HTTPEngine = HTTPEngine()
        let servers: APIServers = APIServers(
            endpoints.map { HTTPClient(engine: engine, endpoint: $0) }, prefix: kubeconfig.prefix)
        var client = APIClient(
            servers: servers, prefix: kubeconfig.prefix, credentials: credentials,
            proof: kubeconfig.needsProof ? ServerProof(context: kubeconfig.context, file: kubeconfig.file) : nil,
            timeout: requestTimeout, caller: kubeconfig.described, start: kubeconfig.start,
            warn: { try session.warnOnce($0) })
        client.result = session.result
        return Connection(client: client, namespace: namespace ?? kubeconfig.namespace)
    }
}

extension Kubeconfig {
    /// Prepares the credentials, and runs the credential program if there is one.
    ///
    /// - Returns: The endpoints, of which the first is that of `server`, and the credentials.
    /// - Throws: `CommandFailure` for an invalid URL or certificate.
    func open(in session: Session) async throws -> (endpoints: [Endpoint], credentials: CredentialKeeper) {
        for warning in warnings { try session.warnOnce(warning) }
        let credentials = CredentialKeeper(credential, in: session)
        var tls = self.tls
        if case .program = credential {
            let answer = try await credentials.renew()
            if let certificate = answer.certificate {
                tls?.clientCertificate = certificate
                tls?.clientKey = answer.key
            }
        }
        try checkCertificate(tls)
        let endpoints: [Endpoint] = try ([server] + otherServers).map { url in
            do throws(EndpointError) {
                var endpoint = try Endpoint(url: url, tls: tls)
                endpoint.proxy = proxy
                return endpoint
            } catch {
                throw CommandFailure(
                    "the server \(url) in \(described) cannot be used: \(error)", code: .unreachable)
            }
        }
        return (endpoints, credentials)
    }

    var described: String { "context \"\(context)\" of the kubeconfig \(file)" }

    /// Checks the client certificate before the TLS handshake, because errors of the handshake do not name the file.
    fileprivate func checkCertificate(_ tls: TLSOptions?) throws {
        guard let tls, tls.clientCertificate != nil || tls.clientKey != nil else { return }
        func failure(_ reason: String) -> CommandFailure {
            CommandFailure("the client certificate in \(described) cannot be used: \(reason)", code: .unreachable)
        }
        guard let certificate = tls.clientCertificate else {
            throw failure("there is a key, but no certificate (client-certificate or client-certificate-data)")
        }
        guard let key = tls.clientKey else {
            throw failure("there is a certificate, but no key (client-key or client-key-data)")
        }
        let isItsKey: Bool
        do {
            isItsKey = try Certificate(pem: certificate).belongs(toPrivateKeyPEM: key, file: "client.key")
        } catch {
            throw failure("\(error)")
        }
        guard isItsKey else { throw failure("the private key belongs to another certificate") }
    }
}

/// A client, with the namespace in which a command works.
struct Connection: Sendable {
    let client: APIClient
    let namespace: String

    /// Returns a `lodestone` command in backticks that works on records of this namespace.
    func command(_ words: ShellCommand) -> String { "\(ObjectMeta(name: "", namespace: namespace).command(words))" }
}

extension RegisteredKind {
    /// The kind with this name, as the user writes it on the command line.
    ///
    /// - Throws: `UsageError` that lists the known kinds.
    static func find(_ word: String) throws -> RegisteredKind {
        if let kind = called(word) { return kind }
        let words: [String] =
            all.flatMap { [$0.kind.singular, $0.kind.plural] + $0.kind.shortNames }
            + all.map { String($0.kind.plural.trimmingPrefix("etcd")) }
        if let known = closestWord(to: word, among: words) {
            throw UsageError("unknown kind \"\(word)\"; did you mean \"\(known)\"?")
        }
        let known = all.map { ([$0.kind.plural] + $0.kind.shortNames).joined(separator: " or ") }
        throw UsageError("unknown kind \"\(word)\"; use one of \(known.joined(separator: ", "))")
    }
}

extension Connection {
    /// Returns the endpoints and credentials of a cluster, from its record and its Secrets.
    ///
    /// - Throws: `APIError`, or `CommandFailure` if the cluster or one of its Secrets does not exist.
    func target(of cluster: String) async throws -> ClusterTarget {
        let query = RecordQuery(EtcdCluster.kind, namespace: namespace, name: cluster)
        guard let document = try await client.find(query) else {
            throw CommandFailure("there is no cluster \"\(cluster)\" in namespace \(namespace)")
        }
        let record = try EtcdCluster(answer: document)
        var secrets: [String: Secret] = [:]
        for name in ClusterTarget.secretNames(of: record) {
            let query = RecordQuery(Secret.kind, namespace: namespace, name: name)
            secrets[name] = try await client.find(query).map { try Secret(answer: $0) }
            guard secrets[name]?.isMasked != true else {
                throw CommandFailure(
                    "EtcdCluster \"\(cluster)\": the values of its Secret \"\(name)\" are hidden from you; ask an "
                        + "administrator for the right \"reveal\" on secrets in namespace \(namespace)")
            }
        }
        do throws(AccessProblem) {
            return try ClusterTarget(of: record, secrets: secrets)
        } catch {
            throw CommandFailure("EtcdCluster \"\(cluster)\": \(error)")
        }
    }
}
