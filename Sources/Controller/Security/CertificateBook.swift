import Crypto
import Members
import Model

/// The authorities and certificates of a cluster, as its Secret contains them.
struct CertificateBook: Equatable {
    /// The authority that signs; nil once the certificates come from a user's Secret.
    var authority: IssuedCertificate?
    /// The authority that will sign next.
    var successor: IssuedCertificate?
    /// The certificates of former authorities, which may still have signed certificates in use.
    var former: [String] = []
    /// The certificates of all authorities that members and clients trust now.
    var trusted: [String] = []
    /// The certificate of each member, followed by its key.
    var members: [String: String] = [:]
    /// The certificate of each user without a password; that of all other clients has an empty name.
    var clients: [String: IssuedCertificate] = [:]

    init() {}

    init(_ secret: Secret) {
        authority = secret.pair("authority")
        successor = secret.pair("successor")
        former = PEM.certificates(secret.text("former.crt") ?? "")
        trusted = PEM.certificates(secret.text("trusted.crt") ?? "")
        for key in secret.data.keys {
            if key.hasPrefix("member."), key.hasSuffix(".pem") {
                members[String(key.dropFirst(7).dropLast(4))] = secret.text(key)
            } else if key.hasPrefix("client."), key.hasSuffix(".crt") {
                let name = String(key.dropFirst(7).dropLast(4))
                clients[name] = secret.pair("client.\(name)")
            }
        }
    }

    /// The values of the Secret.
    var texts: [String: String] {
        var texts: [String: String] = [:]
        func add(_ pair: IssuedCertificate?, _ name: String) {
            texts["\(name).crt"] = pair?.certificatePEM
            texts["\(name).key"] = pair?.privateKeyPEM
        }
        add(authority, "authority")
        add(successor, "successor")
        if !former.isEmpty { texts["former.crt"] = former.joined() }
        texts["trusted.crt"] = trusted.joined()
        for (name, pem) in members { texts["member.\(name).pem"] = pem }
        for (name, pair) in clients { add(pair, "client.\(name)") }
        return texts
    }

    /// The fingerprint of the trusted authorities.
    ///
    /// It begins with `own-` if Lodestone created all of them. Members then accept only certificates of members from
    /// other members.
    var trust: String {
        let own = [authority?.certificatePEM, successor?.certificatePEM].compactMap(\.self) + former
        let digest = Hex.encode(SHA256.hash(trusted.sorted().joined())).prefix(12)
        return (trusted.allSatisfy(own.contains) ? "own-" : "") + digest
    }
}

/// PEM texts with several certificates.
enum PEM {
    /// The certificates in a text, each with its line break.
    static func certificates(_ text: String) -> [String] {
        var (certificates, lines): ([String], [Substring]) = ([], [])
        for line in text.split(whereSeparator: \.isNewline) {
            if line.hasPrefix("-----BEGIN CERTIFICATE-----") { lines = [] }
            lines.append(line)
            guard line.hasPrefix("-----END CERTIFICATE-----") else { continue }
            certificates.append(lines.joined(separator: "\n") + "\n")
            lines = []
        }
        return certificates
    }
}

extension Secret {
    fileprivate func pair(_ name: String) -> IssuedCertificate? {
        guard let certificate = text("\(name).crt"), let key = text("\(name).key") else { return nil }
        return IssuedCertificate(certificatePEM: certificate, privateKeyPEM: key)
    }
}

extension IssuedCertificate {
    /// When the certificate expires; nil if it cannot be read.
    var expires: Timestamp? { Timestamp(endOf: certificatePEM) }
}
