import Crypto
public import Transport

/// A certificate authority with certificates for a server and a client, and the files that etcd needs.
public struct TLSFixture: Sendable {
    /// The files for etcd, which requires client certificates.
    public let server: RealEtcd.TLS
    /// The options of a client with a valid certificate.
    public let client: TLSOptions
    /// The host name in the server's certificate, besides 127.0.0.1.
    public static let serverName = "etcd.example.org"
    /// The server's certificate for the project's own HTTP server.
    public let http: HTTPServerOptions.TLS
    private let directory: TemporaryDirectory

    /// Creates the certificates and files, valid for an hour; `hosts` are further names of the server.
    public init(hosts: [String] = []) throws {
        directory = try TemporaryDirectory("tls")
        let authority = try CertificateAuthority(commonName: "test authority", lifetime: .seconds(3600))
        let server = try authority.issueServerCertificate(
            commonName: "etcd", hosts: ["127.0.0.1", Self.serverName] + hosts, lifetime: .seconds(3600))
        let client = try authority.issueClientCertificate(commonName: "client", lifetime: .seconds(3600))
        let files = [
            "ca": authority.certificatePEM, "cert": server.certificatePEM, "key": server.privateKeyPEM,
            "client": client.certificatePEM, "client-key": client.privateKeyPEM,
        ]
        for (name, text) in files {
            try writeTextFile(directory.file(name), text, mode: 0o600)
        }
        self.server = RealEtcd.TLS(
            authority: directory.file("ca"), certificate: directory.file("cert"), key: directory.file("key"),
            client: (directory.file("client"), directory.file("client-key")), requiresClientCertificate: true)
        http = HTTPServerOptions.TLS(certificatePEM: server.certificatePEM, privateKeyPEM: server.privateKeyPEM)
        self.client = TLSOptions(
            certificateAuthority: authority.certificatePEM, clientCertificate: client.certificatePEM,
            clientKey: client.privateKeyPEM)
    }
}
