import Crypto
import Members
import Model
import Plans

/// The certificates of a gateway, as its Secret contains them.
///
/// They follow those of the cluster. A migration to a cluster with another authority leaves the side of the clients
/// as it was, so the Secret also has a copy of the authority.
struct GatewayBook: Equatable {
    /// The cluster for which the book was last updated.
    var cluster: String = ""
    /// Whether the side of the clients comes from a former cluster.
    var isKept: Bool = false
    /// The certificate that clients see; nil without TLS.
    var server: IssuedCertificate?
    /// The names that `spec.tls.hosts` had at the last update.
    var hosts: [String] = []
    /// The authority that signs it; nil if its key is not known.
    var signer: IssuedCertificate?
    /// The authorities that verify clients; none if clients need no certificate.
    var clientAuthorities: [String] = []
    /// A certificate without a name for clients, while the gateway keeps its TLS in front of a cluster that has none.
    var client: IssuedCertificate?
    /// The certificates that were issued for connections to the members, by common name.
    var users: [String: IssuedCertificate] = [:]

    init() {}

    init(_ secret: Secret) {
        (cluster, isKept) = (secret.text("cluster") ?? "", secret.text("kept") == "true")
        (server, signer) = (IssuedCertificate(in: secret), IssuedCertificate(in: secret, named: "authority"))
        client = IssuedCertificate(in: secret, named: "client")
        hosts = secret.text("hosts")?.split(separator: ",").map(String.init) ?? []
        clientAuthorities = PEM.certificates(secret.text("clients.crt") ?? "")
        for key in secret.data.keys where key.hasPrefix("user-") && key.hasSuffix(".crt") {
            guard let pair = IssuedCertificate(in: secret, named: String(key.dropLast(4))) else { continue }
            users[pair.commonName] = pair
        }
    }

    /// Whether the gateway needs no Secret.
    var isEmpty: Bool { server == nil && users.isEmpty }

    /// The values of the Secret.
    var texts: [String: String] {
        var texts = ["cluster": cluster, "kept": "\(isKept)"]
        let named = users.sorted { $0.key < $1.key }.enumerated().map { ("user-\($0)", Optional($1.value)) }
        for (name, pair) in [("tls", server), ("authority", signer), ("client", client)] + named {
            (texts["\(name).crt"], texts["\(name).key"]) = (pair?.certificatePEM, pair?.privateKeyPEM)
        }
        if !clientAuthorities.isEmpty { texts["clients.crt"] = clientAuthorities.joined() }
        if !hosts.isEmpty { texts["hosts"] = hosts.joined(separator: ",") }
        return texts
    }
}

/// The certificates in the Secrets that `spec.tls` of a gateway names.
struct SuppliedGatewayCertificates {
    var server: IssuedCertificate?
    var clientAuthorities: [String]?
    /// The certificates for connections to the members, by common name.
    var users: [String: IssuedCertificate] = [:]
    /// Why one of the Secrets cannot be used.
    var problem: AccessProblem?
}
