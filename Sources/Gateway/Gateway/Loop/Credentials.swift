import Crypto
import HTTP2
import Model

/// The TLS contexts with which an instance connects to the members of one cluster.
///
/// etcd takes the common name of a client's certificate as its user. So a client's calls use only a certificate with
/// the name that the client has proved, or one without a name.
struct Credentials: Sendable {
    /// The clients that a connection to a member represents.
    enum Identity: Hashable, Sendable {
        /// Clients that only their token can give rights.
        case anonymous
        /// Clients that have shown a certificate with this common name.
        case user(String)
        /// The gateway itself.
        case probe
    }

    private var contexts: [Identity: (source: GatewayCertificate, context: TLSContext)] = [:]
    private let skipsVerification: Bool

    /// Loads the certificates of a cluster, and keeps the contexts of `former` whose certificates are unchanged.
    ///
    /// - Throws: ``GatewayError`` if a certificate is damaged, or would give clients the rights of another user.
    init(_ cluster: GatewayCluster, former: Credentials? = nil) throws(GatewayError) {
        skipsVerification = cluster.skipsVerification
        for member in cluster.members { _ = try MemberAddress(member) }
        guard cluster.tls != nil || cluster.members.contains(where: { (try? MemberAddress($0))?.usesTLS == true })
        else { return }
        let anonymous = cluster.tls ?? GatewayCertificate()
        var sources: [Identity: GatewayCertificate] = [.anonymous: anonymous, .probe: cluster.probe ?? anonymous]
        for (name, certificate) in cluster.users where !name.isEmpty { sources[.user(name)] = certificate }
        for (identity, var source) in sources {
            if source.authorities.isEmpty { source.authorities = anonymous.authorities }
            if let known = former?.contexts[identity], known.source == source,
                former?.skipsVerification == skipsVerification
            {
                contexts[identity] = known
            } else {
                contexts[identity] = (source, try Self.context(source, for: identity, verifies: !skipsVerification))
            }
        }
    }

    /// The identity for a client whose certificate has this common name.
    func identity(for name: String) -> Identity {
        // Swift equates some different spellings, such as K and the Kelvin sign; etcd compares bytes.
        guard !name.isEmpty, let index = contexts.index(forKey: .user(name)),
            case .user(let known) = contexts[index].key, known.utf8.elementsEqual(name.utf8)
        else { return .anonymous }
        return .user(name)
    }

    /// The context of an identity; nil if the members use no TLS.
    func context(for identity: Identity) -> TLSContext? { contexts[identity]?.context }

    /// Creates the context with which an instance serves its clients; nil without TLS.
    static func server(_ configuration: GatewayConfiguration) throws(GatewayError) -> TLSContext? {
        guard let tls = configuration.tls else { return nil }
        let verifies = configuration.requiresClientCertificate
        guard !verifies || !tls.authorities.isEmpty else {
            throw GatewayError("tls.authorities: the gateway requires client certificates, but trusts no authority")
        }
        do {
            return try TLSContext.server(
                certificate: tls.certificate, key: tls.key, authority: verifies ? tls.authorities : nil,
                clients: verifies ? .required : .ignored)
        } catch {
            throw GatewayError("tls: \(error.sentence)")
        }
    }

    /// The common names in a subject such as `CN=alice,O=operators`, in which a backslash escapes a character.
    static func commonNames(in subject: String) -> [String] {
        var parts: [[UInt8]] = [[]]
        var isEscaped = false
        for byte in subject.utf8 {
            if !isEscaped, byte == UInt8(ascii: ",") || byte == UInt8(ascii: "+") {
                parts.append([])
            } else if isEscaped || byte != UInt8(ascii: "\\") {
                parts[parts.count - 1].append(byte)
            }
            isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
        }
        return parts.filter { $0.starts(with: "CN=".utf8) }.map { String(decoding: $0.dropFirst(3), as: UTF8.self) }
    }

    private static func context(
        _ source: GatewayCertificate, for identity: Identity, verifies: Bool
    ) throws(GatewayError) -> TLSContext {
        let (field, expected): (String, [String]?) =
            switch identity {
            case .anonymous: ("cluster.tls", [])
            case .user(let name): ("cluster.users[\(name)]", [name])
            case .probe: ("cluster.probe", nil)
            }
        let hasCertificate = !source.certificate.isEmpty
        if hasCertificate, let expected {
            guard let subject = try? Certificate(pem: source.certificate).subject else {
                throw GatewayError("\(field): the certificate is not valid PEM")
            }
            guard commonNames(in: subject) == expected else {
                let remedy = expected.first.map { "with the common name \"\($0)\"" } ?? "without a common name"
                throw GatewayError(
                    "\(field): clients would get the rights of \"\(subject)\"; use a certificate \(remedy)")
            }
        }
        do {
            return try TLSContext.client(
                authority: source.authorities.isEmpty ? nil : source.authorities,
                certificate: hasCertificate ? source.certificate : nil, key: hasCertificate ? source.key : nil,
                verifies: verifies)
        } catch {
            throw GatewayError("\(field): \(error.sentence)")
        }
    }
}
