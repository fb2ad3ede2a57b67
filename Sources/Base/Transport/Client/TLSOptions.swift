/// The trusted certificates and the client certificate of a TLS connection, stored in memory.
///
/// The private key never appears in a description, a debugger or a log line.
public struct TLSOptions: Sendable, Hashable, CustomStringConvertible, CustomDebugStringConvertible,
    CustomReflectable
{
    /// The trusted certificates, as PEM text, instead of those of the system.
    public var certificateAuthority: String?
    /// The client certificate with its chain, as PEM text.
    ///
    /// It requires `clientKey`.
    public var clientCertificate: String?
    /// The unencrypted private key of `clientCertificate`, as PEM text.
    public var clientKey: String?
    /// The name to request (SNI) and to expect in the server's certificate, if it differs from the host.
    public var serverName: String?
    /// Accepts any certificate.
    ///
    /// The connection is encrypted, but the identity of the server is not verified.
    public var skipsVerification: Bool

    /// Creates options.
    ///
    /// The defaults use the certificate authorities of the system and no client certificate.
    public init(
        certificateAuthority: String? = nil, clientCertificate: String? = nil, clientKey: String? = nil,
        serverName: String? = nil, skipsVerification: Bool = false
    ) {
        self.certificateAuthority = certificateAuthority
        self.clientCertificate = clientCertificate
        self.clientKey = clientKey
        self.serverName = serverName
        self.skipsVerification = skipsVerification
    }

    /// The options that are set, without their contents.
    public var description: String {
        var parts = [certificateAuthority == nil ? "system authorities" : "own authority"]
        if clientCertificate != nil {
            parts.append("client certificate")
        }
        if let serverName {
            parts.append("server name \(serverName)")
        }
        if skipsVerification {
            parts.append("no verification")
        }
        return "TLS(\(parts.joined(separator: ", ")))"
    }

    public var debugDescription: String { description }

    /// A mirror without children, so that `dump` shows no key.
    public var customMirror: Mirror { Mirror(self, children: [Mirror.Child]()) }
}
