/// Why TLS cannot be set up or continued.
public struct TLSFailure: Error, Sendable, Hashable, CustomStringConvertible {
    public enum Kind: Sendable, Hashable {
        /// The trusted certificates cannot be read.
        case authority
        /// The own certificate or its key cannot be used.
        case ownCertificate
        /// The peer's certificate is missing, has expired or is from another authority.
        case untrusted
        /// The peer's certificate is for other names.
        case wrongName
        /// The peer ended the connection with an alert, mostly because of the own certificate.
        case rejected
        /// The peer does not speak TLS.
        case notTLS
        /// Anything else, such as a damaged record or no common version.
        case other
    }

    public let kind: Kind
    /// The words of OpenSSL.
    public let detail: String

    /// The problem and, if possible, the remedy, as a clause.
    public var sentence: String {
        let meaning =
            switch kind {
            case .authority: "the certificate authority cannot be read: check that it is PEM"
            case .ownCertificate:
                "the certificate or its key cannot be used: check that both are PEM and belong together"
            case .untrusted: "the peer's certificate is not trusted: check the certificate authority"
            case .wrongName: "the peer's certificate is for another name: check the address"
            case .rejected: "the peer refused the TLS connection: it may not accept the certificate"
            case .notTLS: "the peer does not speak TLS"
            case .other: "TLS failed"
            }
        return detail.isEmpty ? meaning : "\(meaning) (\(detail))"
    }

    public var description: String { sentence }
}
