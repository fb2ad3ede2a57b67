import Crypto
import Model
import TestSupport
import Testing

@testable import Gateway

/// Two equal clusters get the same calls, one directly and one through a gateway.
@Suite(.serialized) struct SameAnswerTests {
    private let directory: TemporaryDirectory
    private var certificates: [String: GatewayCertificate] = [:]

    init() throws {
        directory = try TemporaryDirectory("same", holdsMembers: false)
        let authority = try CertificateAuthority(commonName: "authority", lifetime: .seconds(3600))
        try writeTextFile(directory.file("ca"), authority.certificatePEM, mode: 0o600)
        for name in ["server", "root", "alice", "nameless"] {
            let issued =
                try name == "server"
                ? authority.issueServerCertificate(commonName: name, hosts: ["127.0.0.1"], lifetime: .seconds(3600))
                : authority.issueClientCertificate(
                    commonName: name == "nameless" ? "" : name, organizations: ["tests"], lifetime: .seconds(3600))
            try writeTextFile(directory.file("\(name).crt"), issued.certificatePEM, mode: 0o600)
            try writeTextFile(directory.file("\(name).key"), issued.privateKeyPEM, mode: 0o600)
            var certificate = GatewayCertificate()
            certificate.authorities = authority.certificatePEM
            (certificate.certificate, certificate.key) = (issued.certificatePEM, issued.privateKeyPEM)
            certificates[name] = certificate
        }
    }

    /// The oldest release without TLS and the newest with it; a long run has all pairs.
    static var cases: [(RealEtcd.Version, Bool)] {
        let releases = RealEtcd.availableReleases
        guard Soak.isLong else { return releases.prefix(1).map { ($0, false) } + releases.suffix(1).map { ($0, true) } }
        return releases.flatMap { [($0, false), ($0, true)] }
    }

    @Test(arguments: cases) func answersAndRightsAreThoseOfEtcd(version: RealEtcd.Version, isSecure: Bool) async throws
    {
        let tls = RealEtcd.TLS(
            authority: directory.file("ca"), certificate: directory.file("server.crt"),
            key: directory.file("server.key"), client: nil, requiresClientCertificate: true)
        func withCluster(_ body: (RealEtcd) async throws -> [String]) async throws -> [String] {
            try await withRealEtcd(
                version: version, tls: isSecure ? tls : nil, extraArguments: ["--bcrypt-cost", "4"], body)
        }
        let direct = try await withCluster { try await answers(at: $0.endpoints[0], version) }
        let relayed = try await withCluster { etcd in
            try await TestGateway.with(etcd) { configuration in
                (configuration.cluster.probeUser, configuration.cluster.probePassword) = ("root", "secret")
                guard isSecure else { return }
                (configuration.tls, configuration.cluster.tls) = (certificates["server"], certificates["nameless"])
                configuration.cluster.users = certificates.filter { ["root", "alice"].contains($0.key) }
                configuration.cluster.hasUsers = true
            } _: { gateway in
                let lines = try await answers(at: gateway.url, version)
                // Trap 10: the list of members leads to the gateway, and calls for one member are rejected.
                let members = try await etcdctl(version, at: gateway.url, "--user root:secret member list")
                #expect(members.contains(gateway.url) && !members.contains(etcd.endpoints[0]))
                #expect(members.contains(etcd.members[0].peerURL))
                let defragmented = try await etcdctl(version, at: gateway.url, "--user root:secret defrag")
                #expect(defragmented.contains("lodestone defrag CLUSTER"))
                return lines
            }
        }
        #expect(
            direct.contains("done")
                && direct.contains { $0.hasSuffix("PERMISSION_DENIED etcdserver: permission denied") })
        #expect(relayed.count == direct.count)
        #expect(zip(direct, relayed).filter { $0 != $1 }.map { "\($0) BUT \($1)" } == [])
    }

    private func answers(at url: String, _ version: RealEtcd.Version) async throws -> [String] {
        let address = String(url.drop { !$0.isNumber })
        let python = try await Program(
            Program.python("calls.py", [address] + (url.hasPrefix("https") ? [directory.path] : [])))
        try #require(try await python.end() == 0, "\(python.lines.suffix(3)) \(python.errors)")
        var lines = python.lines
        for command in ["put a/3 x", "get a/ --prefix", "put b x", "lock a/lock true", "user list"] {
            lines.append(try await etcdctl(version, at: url, "--user alice:secret \(command)"))
        }
        return lines
    }

    /// The exit code, the output and the last line of the errors.
    private func etcdctl(_ version: RealEtcd.Version, at url: String, _ command: String) async throws -> String {
        let files = [("cacert", "ca"), ("cert", "nameless.crt"), ("key", "nameless.key")]
        let flags = url.hasPrefix("https") ? files.map { "--\($0)=\(directory.file($1))" } : []
        let program = try await Program(
            Program.etcdctl(version, at: url, flags + command.split(separator: " ").map(String.init)))
        let code = try await program.end()
        return
            "\(command): \(code) \(program.lines) \(code == 0 ? "" : program.errors.split(separator: "\n").last ?? "")"
    }
}
