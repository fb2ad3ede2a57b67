import Model
import TestSupport
import Testing
import Transport

@testable import Gateway

/// The gateway and Lodestone's own clients judge a certificate as Go does, and so as etcd does.
@Suite struct CertificateRuleTests {
    /// Name, subject, extensions, issuer, and whether etcd accepts the certificate.
    private static let table: [(String, String, String, String, Bool)] = [
        ("usual", "app", "extendedKeyUsage=serverAuth,clientAuth", "ca", true),
        ("encipherment", "app", "keyUsage=keyEncipherment,dataEncipherment", "ca", true),
        ("any", "app", "extendedKeyUsage=anyExtendedKeyUsage", "ca", true),
        ("netscape", "app", "nsCertType=objsign", "ca", true),
        ("namesake", "authority", "authorityKeyIdentifier=none", "ca", true),
        ("mail", "app", "extendedKeyUsage=emailProtection", "ca", false),
        ("mail-namesake", "authority", "authorityKeyIdentifier=none\nextendedKeyUsage=emailProtection", "ca", false),
        ("forged", "app", "keyUsage=dataEncipherment", "forger", false),
        ("forged-namesake", "authority", "authorityKeyIdentifier=none", "forger", false),
    ]

    private let directory: TemporaryDirectory

    init() async throws {
        directory = try TemporaryDirectory("rules", holdsMembers: false)
        let key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
        var lines = ["ca", "forger"].map {
            "openssl req -x509 \(key) -subj /CN=authority -keyout \($0).key -out \($0).crt"
        }
        for (name, subject, extensions, issuer, _) in Self.table {
            try writeTextFile(directory.file(name + ".ext"), "subjectAltName=IP:127.0.0.1\n\(extensions)\n")
            lines.append(
                "openssl req -new \(key) -subj /CN=\(subject) -keyout \(name).key | openssl x509 -req -CA \(issuer).crt "
                    + "-CAkey \(issuer).key -extfile \(name).ext -out \(name).crt")
        }
        let made = try await ChildProcess.run(
            "/bin/sh", ["-ec", (["cd '\(directory.file(""))'"] + lines).joined(separator: "\n")], timeout: .seconds(180)
        )
        try #require(made.status == 0, "\(made.errors)")
    }

    private func certificate(_ name: String) -> GatewayCertificate {
        var result = GatewayCertificate()
        result.authorities = readTextFile(directory.file("ca.crt")) ?? ""
        result.certificate = readTextFile(directory.file(name + ".crt")) ?? ""
        result.key = readTextFile(directory.file(name + ".key")) ?? ""
        return result
    }

    private func withMember(_ body: (RealEtcd) async throws -> Void) async throws {
        let tls = RealEtcd.TLS(
            authority: directory.file("ca.crt"), certificate: directory.file("usual.crt"),
            key: directory.file("usual.key"), client: nil, requiresClientCertificate: true)
        try await withRealEtcd(tls: tls, body)
    }

    private func curl(_ url: String, as name: String, _ more: [String] = []) async throws -> ChildProcess.Output {
        let files = [directory.file("ca.crt"), directory.file(name + ".crt"), directory.file(name + ".key")]
        return try await ChildProcess.run(
            "/usr/bin/curl",
            ["-sS", "--noproxy", "*", "--cacert", files[0], "--cert", files[1], "--key", files[2], url] + more,
            timeout: .seconds(170))
    }

    @Test func theSameCertificatesAreAccepted() async throws {
        try await withMember { etcd in
            try await TestGateway.with(etcd) { configuration in
                (configuration.tls, configuration.requiresClientCertificate) = (certificate("usual"), true)
                (configuration.cluster.tls, configuration.cluster.probe) = (certificate("none"), certificate("usual"))
            } _: { gateway in
                for (name, _, _, _, isAccepted) in Self.table {
                    for url in [etcd.endpoints[0], gateway.url] {
                        #expect(
                            try await (curl(url + "/version", as: name).status == 0) == isAccepted, "\(name) \(url)")
                    }
                }
                let own = certificate("usual")
                let options = TLSOptions(
                    certificateAuthority: own.authorities, clientCertificate: own.certificate, clientKey: own.key)
                for (name, _, _, _, isAccepted) in Self.table {
                    try #require(await gateway.configure { $0.tls = certificate(name) }.refusal.isEmpty)
                    let engine = HTTPEngine(name: "rules")
                    defer { engine.shutdown() }
                    let client = HTTPClient(engine: engine, endpoint: try Endpoint(url: gateway.url, tls: options))
                    let answer = try? await client.send(HTTPClientRequest(path: "/livez", timeout: .seconds(120)))
                    #expect((answer != nil) == isAccepted, "the server has \(name)")
                }
            }
        }
    }

    @Test func aClientWithAnotherNameIsRefusedAtOnceAndAlone() async throws {
        try await withMember { etcd in
            try await TestGateway.with(etcd) { configuration in
                (configuration.tls, configuration.requiresClientCertificate) = (certificate("usual"), true)
                (configuration.cluster.tls, configuration.cluster.probe) = (certificate("none"), certificate("usual"))
                configuration.cluster.users = ["app": certificate("usual")]
            } _: { gateway in
                let (url, body) = (gateway.url + "/v3/kv/put", ["-d", #"{"key":"YQ=="}"#])
                let refused = try await curl(url, as: "namesake", body)
                #expect(refused.output.contains("spec.tls.clientSecretRefs"))
                let report = await gateway.obey(.report)
                #expect(report.reachesLeader && report.problems.isEmpty)
                #expect(try await curl(url, as: "usual", body).output.contains("revision"))
            }
        }
    }
}
