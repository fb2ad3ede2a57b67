/// A certificate with its private key, as PEM text.
public struct IssuedCertificate: Sendable, Equatable {
    /// The certificate.
    public let certificatePEM: String
    /// The private key (PKCS #8, not encrypted).
    ///
    /// Write it only to files with mode 0600.
    public let privateKeyPEM: String

    /// Creates the pair.
    ///
    /// - Parameters:
    ///   - certificatePEM: The certificate.
    ///   - privateKeyPEM: The private key of the certificate.
    public init(certificatePEM: String, privateKeyPEM: String) {
        self.certificatePEM = certificatePEM
        self.privateKeyPEM = privateKeyPEM
    }
}
