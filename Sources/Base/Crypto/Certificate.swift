/// The content of a certificate: its subject, issuer, hosts and validity period.
public struct Certificate: Sendable, Equatable {
    /// The certificate as PEM text.
    public let pem: String
    /// The subject as one line, for example `CN=alice,O=operators`.
    public let subject: String
    /// The issuer as one line.
    public let issuer: String
    /// The start of the validity period, as the time since 1970-01-01T00:00:00Z.
    public let notBefore: Duration
    /// The end of the validity period, as the time since 1970-01-01T00:00:00Z.
    public let notAfter: Duration
    /// Whether the certificate can sign other certificates.
    public let isAuthority: Bool

    /// Reads the first certificate of a PEM text.
    ///
    /// - Parameter pem: A text that contains a certificate.
    /// - Throws: ``CryptoError/invalidPEM(what:reason:)`` if the text contains no valid certificate.
    public init(pem: String) throws(CryptoError) {
        let certificate = try OpenSSLCertificate(pem: pem)
        self.pem = pem
        subject = certificate.subject
        issuer = certificate.issuer
        notBefore = try certificate.notBefore()
        notAfter = try certificate.notAfter()
        isAuthority = certificate.isAuthority
    }

    /// The SHA-256 of the certificate in hexadecimal digits, by which a person can compare it.
    ///
    /// - Throws: ``CryptoError``, but only if memory runs out: the certificate was read successfully before.
    public func fingerprint() throws(CryptoError) -> String { Hex.encode(try OpenSSLCertificate(pem: pem).fingerprint) }

    /// Whether the certificate is valid for this IP address or DNS name.
    ///
    /// - Throws: ``CryptoError``, but only if memory runs out: the certificate was read successfully before.
    public func covers(host: String) throws(CryptoError) -> Bool {
        try OpenSSLCertificate(pem: pem).covers(host: host)
    }

    /// Whether an etcd member can use the certificate: as a server, and as a client of other members.
    ///
    /// - Throws: ``CryptoError``, but only if memory runs out: the certificate was read successfully before.
    public func servesMembers() throws(CryptoError) -> Bool { try OpenSSLCertificate(pem: pem).servesBothSides }

    /// Whether the key of `authority` signed this certificate.
    ///
    /// - Throws: ``CryptoError``, but only if memory runs out: both certificates were read successfully before.
    public func isSigned(by authority: Certificate) throws(CryptoError) -> Bool {
        try OpenSSLCertificate(pem: pem).isSigned(by: try OpenSSLCertificate(pem: authority.pem))
    }

    /// Whether a private key belongs to this certificate.
    ///
    /// - Parameters:
    ///   - key: The key as PEM text.
    ///   - file: The name of the key in the error for a key with a passphrase.
    /// - Returns: true if it belongs to this certificate.
    /// - Throws: ``CryptoError/invalidPEM(what:reason:)`` if the key is not valid PEM text;
    ///   ``CryptoError/encryptedKey(file:)`` if it has a passphrase.
    public func belongs(toPrivateKeyPEM key: String, file: String = "tls.key") throws(CryptoError) -> Bool {
        try OpenSSLCertificate(pem: pem).belongs(to: try OpenSSLKey(pem: key, file: file))
    }
}
