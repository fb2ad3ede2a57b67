import Crypto
public import Model
public import Transport

/// The sources of the server's certificate and of the client authorities.
public struct ServingCertificates: Sendable {
    private let files: ServerFiles
    private var credentials: APICredentials
    /// The time between two checks of the files.
    public var interval = Duration.seconds(2)

    public init(_ files: ServerFiles, or credentials: APICredentials) {
        self.files = files
        self.credentials = credentials
    }

    /// Reads the current certificates.
    ///
    /// - Throws: ``CredentialsError``, for example for a key that does not belong to its certificate.
    public func read(now: Timestamp) throws(CredentialsError) -> HTTPServerOptions.TLS {
        try files.tls(or: credentials, now: now)
    }

    /// Creates the server's own certificates again if they are not valid now, because the clock has changed.
    ///
    /// - Throws: ``CredentialsError``; the former certificates then stay in use.
    mutating func followClock(_ now: Timestamp) throws(CredentialsError) {
        if let renewed = try credentials.renewed(at: now) { credentials = renewed }
    }

    /// Reads the current certificates, and keeps the former ones in place of unusable files.
    ///
    /// Server certificate and client authorities are independent: a removed authority must not stay trusted because the
    /// server's certificate is broken.
    func read(
        over former: HTTPServerOptions.TLS, now: Timestamp
    ) -> (tls: HTTPServerOptions.TLS, problem: CredentialsError?) {
        var (tls, problem) = (former, nil as CredentialsError?)
        do throws(CredentialsError) {
            let pair = try files.pair(or: credentials, now: now)
            (tls.certificatePEM, tls.privateKeyPEM) = (pair.certificatePEM, pair.privateKeyPEM)
        } catch {
            problem = error
        }
        do throws(CredentialsError) {
            tls.clientAuthoritiesPEM = try files.clientAuthorities(and: credentials)
        } catch {
            problem = problem ?? error
        }
        return (tls, problem)
    }

    /// Writes the kubeconfig of the data directory, so that it trusts the current certificate.
    func updateKubeconfig(_ tls: HTTPServerOptions.TLS, url: String) throws(CredentialsError) {
        try credentials.writeKubeconfig(url: url, certificate: tls.certificatePEM)
    }
}
