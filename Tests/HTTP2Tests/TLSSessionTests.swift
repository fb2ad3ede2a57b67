import Crypto
import HTTP2
import Testing

/// Tests a client and a server of TLS with each other, in memory.
struct TLSSessionTests {
    @Test("A client offers a key on the curve X25519, whichever the system prefers")
    func cheapCurve() throws {
        var hello = ByteQueue()
        try TLSSession(.client(authority: nil, certificate: nil, key: nil, verifies: false)).start(output: &hello)
        // A key share has the number of its curve and its length.
        #expect(Array(hello.bytes).firstRange(of: [0, 29, 0, 32] as [UInt8]) != nil)
    }

    private final class Side {
        let session: TLSSession
        var output = ByteQueue()
        var plain: [UInt8] = []
        var failure: TLSFailure.Kind?

        init(_ session: TLSSession) { self.session = session }

        /// Passes the output to the other side in small pieces.
        func pass(to other: Side) {
            let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1000, alignment: 1)
            defer { buffer.deallocate() }
            while !output.isEmpty, other.failure == nil {
                var input = UnsafeRawBufferPointer(rebasing: output.bytes.prefix(777))
                let size = input.count
                do {
                    while case let count = try other.session.read(from: &input, into: buffer, output: &other.output),
                        count > 0
                    {
                        other.plain += buffer[..<count]
                    }
                } catch {
                    other.failure = error.kind
                }
                output.removeFirst(size)
            }
        }
    }

    private let authority: CertificateAuthority
    private let foreign: CertificateAuthority

    init() throws {
        authority = try CertificateAuthority(commonName: "own", lifetime: .seconds(3600))
        foreign = try CertificateAuthority(commonName: "foreign", lifetime: .seconds(3600))
    }

    private func connect(
        to name: String = "etcd.example.org", trusting: CertificateAuthority? = nil,
        issuer: CertificateAuthority? = nil, clients: TLSContext.ClientCertificates = .ignored,
        protocols: [String] = ["http/1.1", "h2"]
    ) throws -> (client: Side, server: Side) {
        let own = try authority.issueServerCertificate(
            commonName: "etcd", hosts: ["etcd.example.org", "10.0.0.7", "::1"], lifetime: .seconds(3600))
        let user = try issuer?.issueClientCertificate(commonName: "alice", lifetime: .seconds(3600))
        let serving = try TLSContext.server(
            certificate: own.certificatePEM, key: own.privateKeyPEM, authority: authority.certificatePEM,
            clients: clients)
        let asking = try TLSContext.client(
            authority: (trusting ?? authority).certificatePEM, certificate: user?.certificatePEM,
            key: user?.privateKeyPEM, protocols: protocols)
        let (client, server) = (Side(try TLSSession(asking, peer: name)), Side(try TLSSession(serving)))
        try client.session.start(output: &client.output)
        for _ in 0..<3 {
            client.pass(to: server)
            server.pass(to: client)
        }
        return (client, server)
    }

    @Test("Bytes and the end arrive, and the server knows the client's name and protocol")
    func exchange() throws {
        let (client, server) = try connect(issuer: authority, clients: .required)
        #expect(server.session.peerCommonName == "alice" && client.session.peerCommonName == "etcd")
        #expect(server.session.peerCertificatePEM?.hasPrefix("-----BEGIN CERTIFICATE-----") == true)
        #expect(server.session.applicationProtocol == "h2" && client.session.applicationProtocol == "h2")
        let bytes = (0..<50_000).map { UInt8($0 % 251) }
        try bytes.withUnsafeBytes { try client.session.write($0, output: &client.output) }
        client.session.close(output: &client.output)
        client.pass(to: server)
        #expect(server.plain == bytes && server.session.isClosedByPeer && server.failure == nil)
        #expect(try connect(protocols: ["http/1.1"]).server.session.applicationProtocol == "http/1.1")
        let unknown = try connect(protocols: ["other"]).server.session
        #expect(unknown.isEstablished && unknown.applicationProtocol == nil)
    }

    @Test(
        "A client accepts only the names and addresses of the certificate",
        arguments: [
            ("etcd.example.org", true), ("ETCD.example.org.", true), ("10.0.0.7", true), ("::1", true),
            ("etcd", false), ("a.etcd.example.org", false), ("10.0.0.8", false), ("::2", false),
        ])
    func names(name: String, isAccepted: Bool) throws {
        let client = try connect(to: name).client
        #expect(client.session.isEstablished == isAccepted)
        #expect(client.failure == (isAccepted ? nil : .wrongName))
    }

    @Test("Each side refuses a certificate of another authority, and no name stands for any name")
    func trust() throws {
        #expect(try connect(trusting: foreign).client.failure == .untrusted)
        #expect(throws: TLSFailure.self) { try connect(to: "") }
        #expect(throws: TLSFailure.self) { try connect(to: ".example.org") }
        for (issuer, clients) in [(nil, .required), (foreign, .required), (foreign, .optional)]
            as [(CertificateAuthority?, TLSContext.ClientCertificates)]
        {
            let (client, server) = try connect(issuer: issuer, clients: clients)
            #expect(server.failure == .untrusted && client.failure == .rejected)
            #expect(server.session.peerCommonName == nil)
        }
        for server in [try connect(clients: .optional).server, try connect(issuer: foreign).server] {
            #expect(server.session.isEstablished && !server.session.hasPeerCertificate)
        }
    }

    @Test("Texts that cannot be used are named")
    func texts() throws {
        func kind(authority: String? = nil, certificate: String? = nil, key: String? = nil) -> TLSFailure.Kind? {
            do {
                _ = try TLSContext.client(
                    authority: authority ?? self.authority.certificatePEM, certificate: certificate, key: key)
                return nil
            } catch {
                return error.kind
            }
        }
        let pem = authority.certificatePEM
        #expect(kind(authority: "\u{feff}" + (pem + foreign.certificatePEM).replacing("\n", with: "\r\n")) == nil)
        #expect(kind(authority: "") == .authority)
        #expect(kind(authority: pem + pem.prefix(200)) == .authority)
        #expect(kind(certificate: pem, key: authority.privateKeyPEM) == nil)
        #expect(kind(certificate: pem, key: foreign.privateKeyPEM) == .ownCertificate)
        #expect(kind(certificate: pem) == .ownCertificate)
    }
}
