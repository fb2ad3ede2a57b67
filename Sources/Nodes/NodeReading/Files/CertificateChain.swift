package import Crypto
import Model

/// The certificates of a PEM text, without a private key that the text may contain too.
package struct CertificateChain: Sendable {
    package let first: Certificate
    let all: [Certificate]

    /// Reads a text; nil if it has no certificate.
    package init?(_ text: String?) {
        let (begin, end) = ("-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----")
        all = (text ?? "").split(separator: end, omittingEmptySubsequences: false).dropLast().compactMap { part in
            part.firstRange(of: begin).flatMap { try? Certificate(pem: "\(part[$0.lowerBound...])\(end)\n") }
        }
        guard let first = all.first else { return nil }
        self.first = first
    }

    package var pem: String { all.map(\.pem).joined() }

    package func isTrusted(by authorities: CertificateChain) -> Bool {
        all.contains { own in authorities.all.contains { (try? own.isSigned(by: $0)) == true } }
    }

    package func covers(_ host: String) -> Bool { (try? first.covers(host: host)) == true }
}
