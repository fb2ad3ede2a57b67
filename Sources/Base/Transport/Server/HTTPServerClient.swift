public struct HTTPServerClient: Sendable {
    /// The IP address as text; empty if it is unknown.
    public let address: String
    /// The address that limits apply to: the IP address itself, or the network of an IPv6 address.
    public let network: String
    /// The certificate of the client; nil if it has none.
    public let certificate: HTTPClientCertificate?

    /// Creates a client, also for tests of handlers.
    ///
    /// - Parameters:
    ///   - address: The IP address.
    ///   - network: The address that limits apply to; the default is the IP address.
    ///   - certificate: The certificate of the client.
    public init(address: String = "", network: String? = nil, certificate: HTTPClientCertificate? = nil) {
        self.address = address
        self.network = network ?? address
        self.certificate = certificate
    }
}

/// A certificate of a client and the result of its verification.
public struct HTTPClientCertificate: Sendable, Equatable {
    /// The certificate as PEM text.
    public let pem: String
    /// The SHA-256 of the certificate in hexadecimal.
    public let fingerprint: String
    /// The common names of the subject.
    ///
    /// A name that is not valid text is empty.
    public let commonNames: [String]
    /// The organizations of the subject.
    ///
    /// A name that is not valid text is empty.
    public let organizations: [String]
    /// The end of the validity in seconds since 1970.
    ///
    /// It must be checked again while the connection is open.
    public let notAfter: Int64
    /// Whether the certificate is intended for clients (extended key usage `clientAuth`).
    public let isForClients: Bool
    /// Why the certificate was rejected; nil if a trusted authority signed it.
    public let problem: String?
    /// How many replacements had removed a client authority when the certificate was verified.
    public let trustEpoch: Int

    /// Creates a certificate, also for tests of handlers.
    public init(
        pem: String, fingerprint: String, commonNames: [String], organizations: [String], notAfter: Int64,
        isForClients: Bool, problem: String?, trustEpoch: Int = 0
    ) {
        self.pem = pem
        self.fingerprint = fingerprint
        self.commonNames = commonNames
        self.organizations = organizations
        self.notAfter = notAfter
        self.isForClients = isForClients
        self.problem = problem
        self.trustEpoch = trustEpoch
    }
}
