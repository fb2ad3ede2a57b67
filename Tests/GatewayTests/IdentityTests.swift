import Crypto
import Etcd
import HTTP2
import Model
import TestSupport
import Testing
import Transport

@testable import Gateway

/// Trap 7: the name in the gateway's certificate is a user of etcd.
@Suite struct IdentityTests {
    private let authority: CertificateAuthority
    private let directory: TemporaryDirectory

    init() throws {
        authority = try CertificateAuthority(commonName: "authority", lifetime: .seconds(3600))
        directory = try TemporaryDirectory("identity")
    }

    private func certificate(_ name: String, by issuer: CertificateAuthority? = nil) throws -> GatewayCertificate {
        let issued = try (issuer ?? authority).issueClientCertificate(
            commonName: name, organizations: ["tests"], lifetime: .seconds(3600))
        return certificate(issued)
    }

    private func certificate(_ issued: IssuedCertificate) -> GatewayCertificate {
        var result = GatewayCertificate()
        result.authorities = authority.certificatePEM
        (result.certificate, result.key) = (issued.certificatePEM, issued.privateKeyPEM)
        return result
    }

    private func server() throws -> GatewayCertificate {
        certificate(
            try authority.issueServerCertificate(commonName: "server", hosts: ["127.0.0.1"], lifetime: .seconds(3600)))
    }

    private func options(_ name: String, by issuer: CertificateAuthority? = nil) throws -> TLSOptions {
        let own = try certificate(name, by: issuer)
        return TLSOptions(certificateAuthority: own.authorities, clientCertificate: own.certificate, clientKey: own.key)
    }

    private func files() throws -> RealEtcd.TLS {
        let member = try server()
        for (name, text) in ["ca": member.authorities, "cert": member.certificate, "key": member.key] {
            try writeTextFile(directory.file(name), text, mode: 0o600)
        }
        return RealEtcd.TLS(
            authority: directory.file("ca"), certificate: directory.file("cert"), key: directory.file("key"),
            client: nil, requiresClientCertificate: true)
    }

    @Test func aMemberThatAcceptsOnlyTheProbeIsReported() async throws {
        let other = try CertificateAuthority(commonName: "other", lifetime: .seconds(3600))
        try await withRealEtcd(tls: try files()) { etcd in
            try await TestGateway.with(etcd) { configuration in
                configuration.cluster.probe = try certificate("root")
                configuration.cluster.tls = try certificate("", by: other)
            } _: { gateway in
                let channel = try gateway.channel()
                try await eventually("the report names the rejection", timeout: .seconds(60)) {
                    let error = try await failure { try await channel.put("a", "1", timeout: .milliseconds(200)) }
                    #expect(error != nil)
                    let report = await gateway.obey(.report)
                    return report.leader.isEmpty && report.problems.values.contains { $0.contains("for a client") }
                }
            }
        }
    }

    @Test func noClientGetsMoreRightsThanAtEtcd() async throws {
        let version = try #require(RealEtcd.availableVersions.last)
        try await withRealEtcd(version: version, tls: try files(), extraArguments: ["--bcrypt-cost", "4"]) { etcd in
            let root = try etcd.direct(tls: try options("root"))
            for user in ["root", "alice", "bob"] {
                try await root.userAdd(user, password: "secret")
                try await root.roleAdd(user)
                try await root.userGrantRole(user, role: user)
                try await root.roleGrantPermission(user, EtcdPermission(.readWrite, on: .key(user)))
            }
            try await root.authEnable()
            try await TestGateway.with(etcd) { configuration in
                configuration.tls = try server()
                configuration.cluster.tls = try certificate("")
                configuration.cluster.users = ["alice": try certificate("alice")]
                configuration.cluster.hasUsers = true
            } _: { gateway in
                try await rights(gateway)
                try await reportDuringHandshake(gateway)
                try await status(gateway)
                try await newCertificates(gateway)
            }
        }
    }

    /// The keys that a client may write.
    private func writable(_ client: EtcdClient) async -> [String] {
        var keys: [String] = []
        for key in ["alice", "bob", "root"] where (try? await client.put(key, "1")) != nil { keys.append(key) }
        return keys
    }

    private func rights(_ gateway: TestGateway) async throws {
        let bob = EtcdCredentials(user: "bob", password: "secret")
        let stranger = try CertificateAuthority(commonName: "stranger", lifetime: .seconds(3600))
        let cases: [(String, TLSOptions, EtcdCredentials?, [String])] = [
            ("a known name", try options("alice"), nil, ["alice"]),
            ("a token overrides the name", try options("alice"), bob, ["bob"]),
            ("a name without a certificate in the gateway", try options("root"), nil, []),
            ("no name", try options(""), nil, []),
            ("only a token", try options(""), bob, ["bob"]),
            ("another authority", try options("alice", by: stranger), bob, []),
            ("no certificate", TLSOptions(certificateAuthority: authority.certificatePEM), bob, []),
        ]
        for (name, tls, credentials, keys) in cases {
            #expect(await writable(try gateway.client(tls: tls, credentials: credentials)) == keys, "\(name)")
        }
        let named = try await gateway.configure { $0.cluster.tls = try certificate("root") }
        #expect(named.refusal.hasSuffix("use a certificate without a common name"))
        let other = try await gateway.configure { $0.cluster.users["bob"] = try certificate("root") }
        #expect(other.refusal.hasSuffix(#"use a certificate with the common name "bob""#))
    }

    /// A report of the traffic must not decide who a client is before the client has shown its certificate.
    private func reportDuringHandshake(_ gateway: TestGateway) async throws {
        let own = try certificate("alice")
        let tls = try TLSSession(
            .client(authority: own.authorities, certificate: own.certificate, key: own.key), peer: "127.0.0.1")
        // The gateway accepts connections in order, so this one is open when a later one has been served.
        let connection = try RawConnection(port: gateway.port)
        _ = await writable(try gateway.client(tls: try options("")))
        await gateway.obey(.traffic)
        try await connection.secure(with: tls)
        try await connection.send(RawConnection.preface)
        try await connection.send([.headers(1, "/etcdserverpb.KV/Put"), .message(1, Array("\n\u{5}alice".utf8))])
        try await connection.read(until: "the write is answered") { $0.hasEnded(1) }
        #expect(!connection.data(1).isEmpty)
    }

    /// The identity for Status finds the leader, and no client can use it.
    private func status(_ gateway: TestGateway) async throws {
        await gateway.configure { ($0.cluster.probeUser, $0.cluster.probePassword) = ("root", "secret") }
        try await gateway.wait("the login shows the leader") { !$0.leader.isEmpty }
        try await gateway.configure { ($0.cluster.probeUser, $0.cluster.probe) = ("", try certificate("root")) }
        try await gateway.restart()
        try await gateway.wait("the certificate shows the leader") { !$0.leader.isEmpty }
        #expect(await writable(try gateway.client(tls: try options(""))) == [])
    }

    private func newCertificates(_ gateway: TestGateway) async throws {
        let former = try CertificateAuthority(commonName: "former", lifetime: .seconds(3600))
        await gateway.configure { $0.tls?.authorities += former.certificatePEM }
        func watch(_ tls: TLSOptions) async throws -> GRPCStream {
            let stream = try gateway.channel(tls: tls).open(
                "/etcdserverpb.Watch/Watch", options: CallOptions(timeout: .seconds(180), idleTimeout: .seconds(180)))
            stream.send(Array("\n\u{7}\n\u{5}alice".utf8))
            _ = try await stream.next()
            return stream
        }
        let (kept, dropped) = try await (watch(options("alice")), watch(options("alice", by: former)))
        let report = try await gateway.configure {
            ($0.tls, $0.cluster.tls) = (try server(), try certificate(""))
            $0.cluster.users["alice"] = try certificate("alice")
        }
        #expect(report.refusal == "")
        #expect(try await failure { while try await dropped.next() != nil {} } != nil)
        try await gateway.client(tls: try options("alice")).put("alice", "renewed")
        let event = try await kept.next()?.withBytes { Array($0) }
        #expect(try event?.field(11)?.field(2)?.field(5) == Array("renewed".utf8))
    }
}
