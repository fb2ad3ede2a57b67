import Crypto
import Glibc
public import Model
public import Transport

/// Certificate files of the administrator, used instead of the server's own certificates or in addition to them.
public struct ServerFiles: Sendable {
    private let certificate: String?
    private let key: String?
    private let clientAuthority: String?

    /// Names the certificate files.
    ///
    /// - Parameters:
    ///   - certificate: The server's certificate with its chain; nil for the certificate from the server's own
    ///     authority.
    ///   - key: The private key of the certificate.
    ///   - clientAuthority: Additional authorities whose client certificates are accepted.
    public init(certificate: String?, key: String?, clientAuthority: String?) {
        self.certificate = certificate
        self.key = key
        self.clientAuthority = clientAuthority
    }

    /// Returns the certificates for TLS.
    ///
    /// - Parameters:
    ///   - credentials: The server's own credentials.
    ///   - now: The current time, for the expiry of certificates.
    /// - Returns: The certificate, its key, and the client authorities.
    /// - Throws: ``CredentialsError``, for example for a key that all users can read.
    public func tls(
        or credentials: APICredentials, now: Timestamp = .now
    ) throws(CredentialsError) -> HTTPServerOptions.TLS {
        let pair = try pair(or: credentials, now: now)
        return HTTPServerOptions.TLS(
            certificatePEM: pair.certificatePEM, privateKeyPEM: pair.privateKeyPEM,
            clientAuthoritiesPEM: try clientAuthorities(and: credentials))
    }

    /// Returns the client authorities: the server's own authority, and those in the file.
    func clientAuthorities(and credentials: APICredentials) throws(CredentialsError) -> String {
        let own = credentials.authority.certificatePEM
        guard let clientAuthority else { return own }
        let text = try Self.read(clientAuthority)
        guard try Self.certificate(in: text, clientAuthority).isAuthority else {
            throw .unusable(path: clientAuthority, reason: "its first certificate is not a CA certificate")
        }
        return own + (text.hasSuffix("\n") ? text : text + "\n")
    }

    func pair(or credentials: APICredentials, now: Timestamp) throws(CredentialsError) -> IssuedCertificate {
        guard let certificate, let key else { return credentials.server }
        let chain = try Self.read(certificate)
        let secret = try Self.read(key, isSecret: true)
        let leaf = try Self.certificate(in: chain, certificate)
        do {
            guard try leaf.belongs(toPrivateKeyPEM: secret, file: key) else {
                throw CredentialsError.unusable(
                    path: key, reason: "the key does not belong to the certificate in \(certificate)")
            }
        } catch let error as CryptoError {
            throw .unusable(path: key, reason: "\(error)")
        } catch let error as CredentialsError {
            throw error
        } catch {
            throw .unusable(path: key, reason: "\(error)")
        }
        guard leaf.notAfter > .seconds(now.secondsSinceEpoch) else {
            throw .unusable(path: certificate, reason: "the certificate has expired")
        }
        return IssuedCertificate(certificatePEM: chain, privateKeyPEM: secret)
    }

    private static func certificate(in text: String, _ path: String) throws(CredentialsError) -> Certificate {
        do {
            return try Certificate(pem: text)
        } catch {
            throw .unusable(path: path, reason: "\(error)")
        }
    }

    private static func read(_ path: String, isSecret: Bool = false) throws(CredentialsError) -> String {
        var status = stat()
        guard stat(path, &status) == 0 else {
            throw .inaccessible(path: path, reason: String(cString: strerror(errno)))
        }
        // An administrator maintains this file, so its mode is not changed here. The key is refused instead.
        guard !isSecret || status.st_mode & 0o007 == 0 else {
            throw .inaccessible(
                path: path,
                reason:
                    "all users of this machine can access the private key (\"chmod 600 \(shell: path)\" corrects this)")
        }
        guard let text = try CredentialFile(path: path).read(closing: false) else {
            throw .inaccessible(path: path, reason: "the file does not exist")
        }
        return text
    }
}
