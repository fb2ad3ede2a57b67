import Crypto
import Etcd
import Model
import NodeReading
import Observers
import Transport

/// An etcd that was found in Kubernetes, combined with the options of the command line.
struct KubernetesEtcd: Sendable {
    /// The options, with the addresses and the user that they left open.
    private(set) var members: MemberOptions
    /// The certificates that no option replaces.
    private var tls: TLSOptions = TLSOptions()
    /// The values that were found, by their keys in the Secret of the import.
    private var places: [String: PodSources.Key] = [:]
    private let sources: PodSources
    /// Where the credentials come from.
    private(set) var notes: [String] = []
    private(set) var warnings: [String] = []

    /// Fills in what the options leave open.
    ///
    /// - Throws: `CommandFailure` if a credential that the members need is missing.
    init(_ given: MemberOptions, _ addresses: ServiceAddresses, _ credentials: PodCredentials, at now: Timestamp)
        throws(CommandFailure)
    {
        (members, sources) = (given, credentials.sources)
        let own = given.endpointMap
        members.map += addresses.endpointMap.map { "\($0)=\(own[$1] ?? $1)" }
        members.endpoints =
            given.endpoints.isEmpty
            ? addresses.endpoints.map { own[$0] ?? $0 }
            : given.endpoints.map { $0.contains("://") ? $0 : "\(addresses.scheme)://\($0)" }
        if given.metricsURLs.isEmpty { members.metricsURLs = addresses.metricsURLs }
        if given.user == nil, let user = try credentials.user() {
            (members.user, members.password) = (user.content.user, user.content.password)
            places["password"] = user.place
            notes.append("using the user \(user.content.user.inert) with \(user.origin)")
        }
        let encrypted = members.endpoints.compactMap { try? Endpoint(url: $0) }.filter { $0.scheme == .https }
        guard !encrypted.isEmpty else { return }
        if given.certificate == nil, let pair = try credentials.client(at: now) {
            (tls.clientCertificate, tls.clientKey) = (pair.chain.pem, pair.key)
            (places["tls.crt"], places["tls.key"]) = (pair.certificate, pair.keyPlace)
            notes.append("using the client certificate \(pair.certificate)")
            if credentials.isServers(pair) {
                warnings.append(
                    "the client certificate is that of the members, so Lodestone stores their private key; to avoid "
                        + "this, name another with --kubernetes-secret")
            }
        }
        guard !given.skipsVerification else { return }
        if given.authority == nil { try trust(credentials) }
        guard given.serverName == nil else { return }
        members.serverName = credentials.serverName(for: encrypted.map(\.host), among: addresses.serviceNames)
        if let name = members.serverName { notes.append("using the server name \(name), which the certificate has") }
    }

    private mutating func trust(_ credentials: PodCredentials) throws(CommandFailure) {
        guard !credentials.isSelfMade else {
            throw CommandFailure(
                "etcd makes its own certificates (--auto-tls), which cannot be verified; give it certificates of an "
                    + "authority, or accept any with --insecure-skip-verify")
        }
        guard let authority = credentials.authority else {
            warnings += credentials.obstacles
            return warnings.append(
                "the authority of the members' certificates was not found, so those of the system are used; name it "
                    + "with --kubernetes-secret or --cacert")
        }
        tls.certificateAuthority = authority.content
        places["ca.crt"] = authority.place
        notes.append("using the authority \(authority.origin)")
    }

    /// The Secrets of Kubernetes that the controller should follow; nil if there are none.
    var origin: SecretOrigin? { sources.origin(of: places) }

    /// Returns the endpoints and credentials of the members.
    ///
    /// - Throws: `UsageError` for an invalid URL, `FileError` for a file that cannot be read.
    func target(in session: Session, command: String) throws -> ClusterTarget {
        var target = try members.target(in: session, command: command)
        if let authority = tls.certificateAuthority { target.tls?.certificateAuthority = authority }
        if let certificate = tls.clientCertificate {
            target.tls?.clientCertificate = certificate
            target.tls?.clientKey = tls.clientKey
        }
        return target
    }

    /// What to do if connections to members have failed; nil if all were reached.
    static func remedy(for health: HealthObservation) -> String? {
        let failures: [EvidenceFailure] = health.members.filter { $0.status.failure != nil }.compactMap(
            \.connection.failure)
        guard !failures.isEmpty else { return nil }
        let isUnknown: Bool = failures.contains(where: \.isUnresolved)
        return "this machine \(isUnknown ? "does not resolve the names" : "may not reach the Pods") of Kubernetes. If "
            + "the controller does, add --dry-run and give the output to \"lodestone apply -f -\". Otherwise give each "
            + "member a reachable address with --endpoint-map URL=REACHABLE"
    }
}
