/// A new private key, and the request for its certificate (PKCS #10).
///
/// The key stays with its owner; only the request is sent to an authority.
public struct CertificateRequest: Sendable {
    /// The request as PEM text.
    public let pem: String
    /// The private key as PEM text.
    public let privateKeyPEM: String

    /// Makes a key and a request.
    ///
    /// - Parameter commonName: The name in the request, at most 64 characters. The authority decides on the name in the
    ///   certificate.
    /// - Throws: ``CryptoError/invalidSubject(_:)`` for an invalid name.
    public init(commonName: String) throws(CryptoError) {
        let key = try OpenSSLKey.makeP256()
        pem = try key.request(commonName: commonName)
        privateKeyPEM = try key.pem()
    }
}

extension CertificateAuthority {
    /// Issues a certificate for a server whose key this authority never sees.
    ///
    /// - Parameters:
    ///   - request: The request, which proves that the sender has the key. Its names are ignored.
    ///   - commonName: The name of the server, at most 64 characters.
    ///   - hosts: The IP addresses and DNS names of the server.
    ///   - lifetime: How long the certificate is valid from now.
    /// - Returns: The certificate as PEM text.
    /// - Throws: ``CryptoError`` for an invalid request, host or name.
    public func issueServerCertificate(
        for request: String, commonName: String, hosts: [String], lifetime: Duration
    ) throws(CryptoError) -> String {
        try issue(
            CertificateTemplate(
                commonName: commonName, hosts: hosts, servesClients: true, validity: .lasting(lifetime)),
            for: try OpenSSLKey(ofRequest: request))
    }
}
