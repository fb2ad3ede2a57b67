import Crypto
import Model
import Transport

/// How a node reaches, verifies and logs in to the controller.
struct ControllerRoute: Structure {
    var servers: [String] = []
    var authority: String?
    var serverName: String?
    var token: String = ""

    /// Every certificate that the controller issues for itself has this name, so its address can change.
    private static let ownName: String = "localhost"

    static let fields: [Field<ControllerRoute>] = [
        Field("servers", \.servers, "The URLs of the controllers.", required: true),
        Field("authority", \.authority, "The certificates to trust, in PEM; those of the system if not given."),
        Field("serverName", \.serverName, "The name in the controller's certificate."),
        Field("token", \.token, "The secret of the node's AccessToken.", required: true),
    ]

    /// Whether the controller is recognised at any address.
    var isPortable: Bool { serverName == Self.ownName && authority != nil }
    var fingerprint: String? { authority.flatMap(Self.fingerprint) }

    private static func fingerprint(of pem: String) -> String? { try? Certificate(pem: pem).fingerprint() }

    /// The route of a kubeconfig, without a token.
    static func of(_ kubeconfig: Kubeconfig, with client: APIClient) async throws -> ControllerRoute {
        var route: ControllerRoute = ControllerRoute()
        route.servers = ([kubeconfig.server] + kubeconfig.otherServers).map { $0 + kubeconfig.prefix }
        (route.authority, route.serverName) = (kubeconfig.tls?.certificateAuthority, kubeconfig.tls?.serverName)
        if let own = try await ownAuthority(from: client), fingerprint(of: own) == route.fingerprint {
            (route.authority, route.serverName) = (own, ownName)
        }
        return route
    }

    private static func ownAuthority(from client: APIClient) async throws -> String? {
        let text: String = try await client.json("GET", NodeRight.path + "/authority")["authority"]?.string ?? ""
        // A fingerprint covers only one certificate.
        return text.ranges(of: "-----BEGIN").count == 1 ? text : nil
    }

    /// Asks the controller for the certificate with a fingerprint, and trusts only that one; no token is sent.
    mutating func pin(_ wanted: String, on engine: HTTPEngine, in session: Session) async throws {
        let unverified: TLSOptions = TLSOptions(skipsVerification: true)
        let client: APIClient = try client(at: servers, tls: unverified, credential: .none, on: engine, in: session)
        if let own = try await Self.ownAuthority(from: client), Self.fingerprint(of: own) == wanted.lowercased() {
            (authority, serverName) = (own, Self.ownName)
            return
        }
        let chain: [String] = try await CertificateProbe.read(
            Endpoint(url: client.server, tls: unverified), timeout: .seconds(30), on: engine)
        authority = chain.first { Self.fingerprint(of: $0) == wanted.lowercased() }
        guard authority != nil else {
            throw CommandFailure(
                "\(client.server) has no certificate with the fingerprint of --authority; check --server, or name the controller's authority with --cacert"
            )
        }
    }

    /// A client for `servers`, or for other URLs.
    func client(at urls: [String]? = nil, on engine: HTTPEngine, in session: Session) throws -> APIClient {
        let tls: TLSOptions = TLSOptions(certificateAuthority: authority, serverName: serverName)
        return try client(at: urls ?? servers, tls: tls, credential: .token(token), on: engine, in: session)
    }

    private func client(
        at urls: [String], tls: TLSOptions, credential: Credential, on engine: HTTPEngine, in session: Session
    ) throws -> APIClient {
        let parts: [[Substring]] = urls.map { $0.split(separator: "/", omittingEmptySubsequences: false) }
        guard let first = parts.first, urls.allSatisfy({ $0.hasPrefix("https://") }) else {
            throw CommandFailure("a node needs the controller's URL with https, such as --server https://10.0.0.4:7420")
        }
        let prefix: String = first.dropFirst(3).filter { !$0.isEmpty }.map { "/\($0)" }.joined()
        let clients: [HTTPClient] = try parts.map {
            HTTPClient(engine: engine, endpoint: try Endpoint(url: $0.prefix(3).joined(separator: "/"), tls: tls))
        }
        return APIClient(
            servers: APIServers(clients, prefix: prefix), prefix: prefix,
            credentials: CredentialKeeper(credential, in: session),
            timeout: .seconds(60), start: "systemctl start lodestone")
    }

    /// The URL of the controller if it runs on the machine of another URL.
    func url(onHostOf other: String) -> String? {
        guard let host = MemberStatus.host(of: other), let port = try? Endpoint(url: servers.first ?? "").port else {
            return nil
        }
        return "https://\(host.contains(":") ? "[\(host)]" : host):\(port)"
    }
}
