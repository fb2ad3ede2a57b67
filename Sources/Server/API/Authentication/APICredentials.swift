public import Crypto
public import Model

/// The credentials of the API: a certificate authority, the server's certificate, and the admin's token.
///
/// They are created at the first start and kept in the data directory. Each file is written in one step. A missing or
/// unusable server certificate is created again from the authority. So the next start works after a crash at any
/// moment.
///
/// The certificates are valid from a year before their creation, so a clock that was ahead at the first start does no
/// harm. If it was ahead by more, they are created again. The first start in the last year of the server's certificate
/// renews it.
public struct APICredentials: Sendable, Equatable {
    /// The common name of the certificates, and the name of the cluster and the context in the kubeconfig.
    private static let name = "lodestone"
    private static let authorityLifetime = Duration.seconds(20 * 365 * 86_400)
    private static let serverLifetime = Duration.seconds(5 * 365 * 86_400)
    /// A server certificate is renewed at the first start in its last year, so that it also lasts for a controller that
    /// then runs for a long time.
    private static let renewal = Duration.seconds(365 * 86_400)
    /// Certificates are valid from long before their creation.
    ///
    /// Otherwise no client could connect after a first start with a clock that was ahead.
    private static let head = Duration.seconds(365 * 86_400)

    /// The authority that signed the server's certificate.
    public let authority: CertificateAuthority
    public let server: IssuedCertificate
    /// The admin's token, which allows everything.
    public let adminToken: String
    public let directory: String
    private let hosts: [String]

    /// Loads the credentials of a data directory, and creates missing ones.
    ///
    /// - Parameters:
    ///   - directory: The data directory; it must exist, and no other process may use it.
    ///   - hosts: The IP addresses and names that clients use; a server certificate that lacks one of them is replaced.
    ///   - now: The current time, for the check of the certificate's remaining lifetime.
    /// - Throws: ``CredentialsError``. A damaged authority or token is not replaced, because a new one would lock out
    ///   every
    ///   client.
    public init(in directory: String, hosts: [String], now: Timestamp = .now) throws(CredentialsError) {
        let secrets = "\(directory)/api"
        try CredentialFile.makeDirectory(secrets)
        self.directory = directory
        self.hosts = hosts
        authority = try Self.authority(CredentialFile(path: "\(secrets)/authority.pem"), now)
        server = try Self.server(CredentialFile(path: "\(secrets)/server.pem"), authority, hosts, now)
        adminToken = try Self.token(CredentialFile(path: "\(secrets)/admin.token"))
        // A separate certificate file, for tools such as curl and Prometheus.
        try CredentialFile(path: "\(secrets)/ca.crt").writeIfDifferent(authority.certificatePEM)
    }

    /// Whether both have the same files; the requested hosts are ignored.
    public static func == (one: APICredentials, other: APICredentials) -> Bool {
        (one.authority, one.server, one.adminToken, one.directory)
            == (other.authority, other.server, other.adminToken, other.directory)
    }

    /// Returns new credentials if the clock has changed so much that these are not valid now; otherwise nil.
    ///
    /// - Throws: ``CredentialsError``, for example if the authority has expired.
    func renewed(at now: Timestamp) throws(CredentialsError) -> APICredentials? {
        let moment = Self.sinceEpoch(now)
        for pem in [authority.certificatePEM, server.certificatePEM] {
            guard let certificate = try? Certificate(pem: pem) else { continue }
            guard certificate.notBefore <= moment, moment < certificate.notAfter else {
                return try APICredentials(in: directory, hosts: hosts, now: now)
            }
        }
        return nil
    }

    /// The path of the kubeconfig that ``writeKubeconfig(url:certificate:)`` writes.
    public var kubeconfigPath: String { "\(directory)/kubeconfig" }

    /// Writes the kubeconfig, with which kubectl and lodestone find the server and authenticate as admin.
    ///
    /// - Parameters:
    ///   - url: The server's address.
    ///   - certificate: The certificate that the server uses, if it is not ``server``. Clients then trust this
    ///     certificate
    ///     itself, under the name that it was issued for.
    /// - Throws: ``CredentialsError/inaccessible(path:reason:)``.
    public func writeKubeconfig(url: String, certificate: String? = nil) throws(CredentialsError) {
        var trust = "certificate-authority-data: \(Base64.encode(Array(authority.certificatePEM.utf8)))"
        if let certificate, certificate != server.certificatePEM {
            trust = "certificate-authority-data: \(Base64.encode(Array(certificate.utf8)))"
            if let name = Self.serverName(of: certificate, at: url) {
                trust += "\n    tls-server-name: \(name)"
            }
        }
        try CredentialFile(path: kubeconfigPath).writeIfDifferent(
            """
            apiVersion: v1
            kind: Config
            clusters:
            - name: \(Self.name)
              cluster:
                server: \(url)
                \(trust)
            users:
            - name: admin
              user:
                token: \(adminToken)
            contexts:
            - name: \(Self.name)
              context:
                cluster: \(Self.name)
                user: admin
                namespace: default
            current-context: \(Self.name)

            """)
    }

    /// Returns the name to verify a certificate against, if it does not cover the host of the URL; nil if it does.
    private static func serverName(of pem: String, at url: String) -> String? {
        guard let certificate = try? Certificate(pem: pem) else { return nil }
        let authority = url.split(separator: "/").last ?? ""
        let host = authority.prefix { $0 != ":" }
        guard (try? certificate.covers(host: String(host))) != true else { return nil }
        let names = certificate.subject.split(separator: ",").filter { $0.hasPrefix("CN=") }.map {
            String($0.dropFirst(3))
        }
        return names.first { (try? certificate.covers(host: $0)) == true }
    }

    private static func authority(
        _ file: CredentialFile, _ now: Timestamp
    ) throws(CredentialsError) -> CertificateAuthority {
        guard let text = try file.read() else {
            let made: CertificateAuthority
            do {
                made = try CertificateAuthority(commonName: name, validity: validity(from: now, authorityLifetime))
            } catch {
                throw .certificate(error)
            }
            try file.write(made.certificatePEM + made.privateKeyPEM)
            return made
        }
        let (certificate, key) = parts(of: text)
        let found: CertificateAuthority
        let (start, end): (Duration, Duration)
        do {
            found = try CertificateAuthority(certificatePEM: certificate, privateKeyPEM: key)
            let content = try Certificate(pem: certificate)
            (start, end) = (content.notBefore, content.notAfter)
        } catch {
            throw .damaged(path: file.path, reason: "\(error)")
        }
        guard end > sinceEpoch(now) else {
            throw .damaged(path: file.path, reason: "the certificate of the authority has expired")
        }
        guard start > sinceEpoch(now) else { return found }
        // The clock was ahead when the authority was created, or it is behind now. The new certificate is valid at both
        // times. It has the same key, so all certificates that the authority signed stay valid.
        var period = validity(from: now, authorityLifetime)
        period.end = max(period.end, end)
        let made: CertificateAuthority
        do {
            made = try CertificateAuthority(commonName: name, validity: period, privateKeyPEM: key)
        } catch {
            throw .certificate(error)
        }
        try file.write(made.certificatePEM + made.privateKeyPEM)
        return made
    }

    private static func validity(from now: Timestamp, _ lifetime: Duration) -> Validity {
        Validity(start: sinceEpoch(now) - head, end: sinceEpoch(now) + lifetime)
    }

    private static func server(
        _ file: CredentialFile, _ authority: CertificateAuthority, _ hosts: [String], _ now: Timestamp
    ) throws(CredentialsError) -> IssuedCertificate {
        if let text = try file.read() {
            let (certificate, key) = parts(of: text)
            let found = IssuedCertificate(certificatePEM: certificate, privateKeyPEM: key)
            if isUsable(found, authority, hosts, now) { return found }
        }
        let made: IssuedCertificate
        do {
            made = try authority.issueServerCertificate(
                commonName: name, hosts: hosts, validity: validity(from: now, serverLifetime))
        } catch {
            throw .certificate(error)
        }
        try file.write(made.certificatePEM + made.privateKeyPEM)
        return made
    }

    private static func isUsable(
        _ issued: IssuedCertificate, _ authority: CertificateAuthority, _ hosts: [String], _ now: Timestamp
    ) -> Bool {
        do throws(CryptoError) {
            let certificate = try Certificate(pem: issued.certificatePEM)
            let parent = try Certificate(pem: authority.certificatePEM)
            for host in hosts {
                guard try certificate.covers(host: host) else { return false }
            }
            guard try certificate.isSigned(by: parent),
                try certificate.belongs(toPrivateKeyPEM: issued.privateKeyPEM)
            else { return false }
            return certificate.notBefore <= sinceEpoch(now) && certificate.notAfter > sinceEpoch(now) + renewal
        } catch {
            // An unusable certificate is replaced, whatever the reason.
            return false
        }
    }

    private static func token(_ file: CredentialFile) throws(CredentialsError) -> String {
        guard let text = try file.read() else {
            let made = Hex.encode(RandomBytes.make(count: 32))
            try file.write(made + "\n")
            return made
        }
        let token = text.filter { !$0.isWhitespace }
        guard token.utf8.count >= 32, token.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw .damaged(path: file.path, reason: "it does not contain a token of at least 32 printable characters")
        }
        return token
    }

    private static func sinceEpoch(_ moment: Timestamp) -> Duration {
        .seconds(moment.secondsSinceEpoch)
    }

    /// Splits a PEM text into its certificates and its private key.
    private static func parts(of text: String) -> (certificates: String, key: String) {
        var certificates = ""
        var key = ""
        var isKey = false
        for line in text.split(separator: "\n", omittingEmptySubsequences: true) {
            if line.hasPrefix("-----BEGIN") {
                isKey = line.hasSuffix("PRIVATE KEY-----")
            }
            if isKey {
                key += line + "\n"
            } else {
                certificates += line + "\n"
            }
        }
        return (certificates, key)
    }
}
