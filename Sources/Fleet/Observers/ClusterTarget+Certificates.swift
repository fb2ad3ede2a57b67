import Crypto
public import Model
import Transport

extension ClusterTarget {
    /// The certificates with which connections to the endpoints are made, by their names in a Secret.
    ///
    /// Of several authorities, the one that expires last counts, because the old one stays beside the new one during an
    /// exchange.
    public var certificates: [String: ServedCertificate] {
        guard let tls, endpoints.contains(where: { $0.hasPrefix("https://") }) else { return [:] }
        var certificates: [String: ServedCertificate] = [:]
        certificates["tls.crt"] = tls.clientCertificate.flatMap { Self.certificates(in: $0).first }
        if !tls.skipsVerification {
            certificates["ca.crt"] = tls.certificateAuthority.flatMap { text in
                Self.certificates(in: text).max { $0.expires < $1.expires }
            }
        }
        return certificates
    }

    /// All certificates in a PEM text.
    private static func certificates(in text: String) -> [ServedCertificate] {
        let beginning = "-----BEGIN CERTIFICATE-----"
        return text.split(separator: beginning).compactMap { part -> ServedCertificate? in
            (try? Certificate(pem: "\(beginning)\(part)")).map { ServedCertificate($0) }
        }
    }
}
