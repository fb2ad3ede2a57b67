/// A certificate with its private key, as PEM text.
public struct IssuedCertificate: Sendable, Equatable {
    public let certificatePEM: String
    /// The private key (PKCS #8, not encrypted).
    ///
    /// Write it only to files with mode 0600.
    public let privateKeyPEM: String

    public init(certificatePEM: String, privateKeyPEM: String) {
        self.certificatePEM = certificatePEM
        self.privateKeyPEM = privateKeyPEM
    }
}
