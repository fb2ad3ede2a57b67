import Crypto
public import Model
import Transport

/// How one side of a connection between a controller and a machine proves its identity.
///
/// One authority issues the certificates of both sides, and each side accepts only certificates of this authority. The
/// private key never appears in a description, a debugger or a log line.
public struct HostCredentials: Sendable, Equatable, CustomStringConvertible, CustomReflectable {
    /// The common name in the certificates of controllers; a machine takes orders only from them.
    public static let controllerName = "lodestone controller"

    /// The certificates of the authority, as PEM text.
    public var authority: String
    public var certificate: String
    /// The private key of the certificate.
    public var key: String

    public init(authority: String, certificate: String, key: String) {
        self.authority = authority
        self.certificate = certificate
        self.key = key
    }

    /// The name for which the certificate of a machine is issued.
    ///
    /// It contains the uid of the record. The certificate of a machine whose record was removed is therefore not
    /// accepted any more, even if another record has its name and its address.
    public static func serverName(of host: ObjectMeta) -> String { serverName(ofRecord: host.uid) }

    /// The name for the uid of a machine's record.
    public static func serverName(ofRecord uid: String) -> String { "\(uid).hosts.lodestone" }

    /// When the certificate expires; nil if it cannot be read.
    public var expires: Timestamp? {
        (try? Certificate(pem: certificate)).map { Timestamp(secondsSinceEpoch: $0.notAfter.components.seconds) }
    }

    /// The certificates for the server on a machine.
    var server: HTTPServerOptions.TLS {
        HTTPServerOptions.TLS(certificatePEM: certificate, privateKeyPEM: key, clientAuthoritiesPEM: authority)
    }

    /// The certificates for a controller that connects to a machine.
    func client(of serverName: String) -> TLSOptions {
        TLSOptions(
            certificateAuthority: authority, clientCertificate: certificate, clientKey: key, serverName: serverName)
    }

    /// A text without the certificates.
    public var description: String { "credentials (valid until \(expires?.description ?? "an unknown time"))" }

    /// A mirror without children, so that `dump` shows no key.
    public var customMirror: Mirror { Mirror(self, children: [Mirror.Child]()) }
}
