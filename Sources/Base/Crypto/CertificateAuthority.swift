/// A certificate authority with an EC P-256 key.
///
/// It issues the certificates of servers and clients.
///
/// Certificate and key are PEM text, ready to be stored. Write the private key only to files with mode 0600.
public struct CertificateAuthority: Sendable, Equatable {
    /// The certificate of the authority.
    ///
    /// Clients and servers trust it.
    public let certificatePEM: String
    /// The private key of the authority.
    ///
    /// With this key, anyone can impersonate every server and client.
    public let privateKeyPEM: String

    /// Creates a new authority.
    ///
    /// - Parameters:
    ///   - commonName: The name of the authority in certificates, at most 64 characters.
    ///   - lifetime: How long the authority is valid from now.
    /// - Throws: ``CryptoError/invalidSubject(_:)`` for an invalid name.
    public init(commonName: String, lifetime: Duration) throws(CryptoError) {
        try self.init(commonName: commonName, validity: .lasting(lifetime))
    }

    /// Creates a new authority, or a new certificate for the key of an existing one.
    ///
    /// - Parameters:
    ///   - commonName: The name of the authority in certificates, at most 64 characters.
    ///   - validity: The validity period.
    ///   - key: The private key of an existing authority with this name; the certificates that it signed stay valid.
    /// - Throws: ``CryptoError/invalidSubject(_:)`` for an invalid name.
    public init(commonName: String, validity: Validity, privateKeyPEM key: String? = nil) throws(CryptoError) {
        let key = if let key { try OpenSSLKey(pem: key) } else { try OpenSSLKey.makeP256() }
        let template = CertificateTemplate(commonName: commonName, isAuthority: true, validity: validity)
        let certificate = try OpenSSLCertificate.issue(template, for: key, signedBy: nil, with: key)
        certificatePEM = try certificate.pem()
        privateKeyPEM = try key.pem()
    }

    /// Creates an authority from an existing certificate and key.
    ///
    /// - Parameters:
    ///   - certificatePEM: The certificate of the authority.
    ///   - privateKeyPEM: The private key of the certificate, not encrypted.
    /// - Throws: ``CryptoError`` if a text is not valid PEM, if the key does not belong to the certificate, or if the
    ///   certificate is not an authority.
    public init(certificatePEM: String, privateKeyPEM: String) throws(CryptoError) {
        let certificate = try OpenSSLCertificate(pem: certificatePEM)
        guard certificate.isAuthority else { throw .notAnAuthority(subject: certificate.subject) }
        guard certificate.belongs(to: try OpenSSLKey(pem: privateKeyPEM)) else {
            throw .keyMismatch(subject: certificate.subject)
        }
        self.certificatePEM = certificatePEM
        self.privateKeyPEM = privateKeyPEM
    }

    /// Issues a certificate for a server.
    ///
    /// The certificate is also valid for clients, because etcd members use one certificate for both directions.
    ///
    /// - Parameters:
    ///   - commonName: The name of the server, at most 64 characters.
    ///   - hosts: The IP addresses and DNS names of the server.
    ///   - lifetime: How long the certificate is valid from now.
    /// - Returns: The certificate and its new private key.
    /// - Throws: ``CryptoError`` for an invalid host or name.
    public func issueServerCertificate(
        commonName: String, hosts: [String], lifetime: Duration
    ) throws(CryptoError) -> IssuedCertificate {
        try issueServerCertificate(commonName: commonName, hosts: hosts, validity: .lasting(lifetime))
    }

    /// Issues a certificate for a server, with the given validity period.
    public func issueServerCertificate(
        commonName: String, hosts: [String], validity: Validity
    ) throws(CryptoError) -> IssuedCertificate {
        try issue(
            CertificateTemplate(commonName: commonName, hosts: hosts, servesClients: true, validity: validity))
    }

    /// Issues a certificate for a client.
    ///
    /// - Parameters:
    ///   - commonName: The name of the user; empty for a client that has only organizations.
    ///   - organizations: The groups of the user, as in Kubernetes.
    ///   - lifetime: How long the certificate is valid from now.
    /// - Returns: The certificate and its new private key.
    /// - Throws: ``CryptoError`` for an invalid name.
    public func issueClientCertificate(
        commonName: String, organizations: [String] = [], lifetime: Duration
    ) throws(CryptoError) -> IssuedCertificate {
        try issueClientCertificate(
            commonName: commonName, organizations: organizations, validity: .lasting(lifetime))
    }

    /// Issues a certificate for a client, with the given validity period.
    public func issueClientCertificate(
        commonName: String, organizations: [String], validity: Validity
    ) throws(CryptoError) -> IssuedCertificate {
        try issue(CertificateTemplate(commonName: commonName, organizations: organizations, validity: validity))
    }

    /// Issues a certificate with a new key for the holder of another one, whose name and hosts pass through `renamed`.
    package func reissue(_ former: Certificate, lifetime: Duration, renamed: (String) -> String) throws(CryptoError)
        -> IssuedCertificate
    {
        let old: OpenSSLCertificate = try OpenSSLCertificate(pem: former.pem)
        let (fields, hosts): ([(String, String)], [String]) = (old.subjectFields, try old.hosts())
        return try issue(
            CertificateTemplate(
                commonName: renamed(fields.first { $0.0 == "CN" }?.1 ?? ""),
                organizations: fields.filter { $0.0 == "O" }.map(\.1), hosts: hosts.map(renamed),
                servesClients: !hosts.isEmpty, validity: .lasting(lifetime)))
    }

    private func issue(_ template: CertificateTemplate) throws(CryptoError) -> IssuedCertificate {
        let key = try OpenSSLKey.makeP256()
        return IssuedCertificate(certificatePEM: try issue(template, for: key), privateKeyPEM: try key.pem())
    }

    func issue(_ template: CertificateTemplate, for key: OpenSSLKey) throws(CryptoError) -> String {
        let certificate = try OpenSSLCertificate.issue(
            template, for: key, signedBy: try OpenSSLCertificate(pem: certificatePEM),
            with: try OpenSSLKey(pem: privateKeyPEM))
        return try certificate.pem()
    }
}

/// The content of a certificate before it is signed.
struct CertificateTemplate {
    var commonName: String
    var organizations: [String] = []
    var hosts: [String] = []
    var isAuthority = false
    var servesClients = false
    var validity: Validity

    /// The fields of the subject; a client without a name of its own still belongs to an organization.
    var subject: [(String, String)] {
        (commonName.isEmpty && !organizations.isEmpty ? [] : [("CN", commonName)]) + organizations.map { ("O", $0) }
    }

    /// The extensions of RFC 5280 that Go, OpenSSL and GnuTLS check.
    func extensions() throws(CryptoError) -> [(name: String, value: String)] {
        guard !isAuthority else {
            return [
                ("basicConstraints", "critical,CA:TRUE,pathlen:0"),
                ("keyUsage", "critical,keyCertSign,cRLSign,digitalSignature"),
                ("subjectKeyIdentifier", "hash"),
            ]
        }
        var list: [(name: String, value: String)] = [
            ("basicConstraints", "critical,CA:FALSE"),
            ("keyUsage", "critical,digitalSignature"),
            ("extendedKeyUsage", servesClients ? "serverAuth,clientAuth" : "clientAuth"),
            ("subjectKeyIdentifier", "hash"),
            ("authorityKeyIdentifier", "keyid:always"),
        ]
        var names: [String] = []
        for host in hosts {
            names.append(try OpenSSLCertificate.alternativeName(host))
        }
        if !names.isEmpty {
            list.append(("subjectAltName", names.joined(separator: ",")))
        }
        return list
    }
}
