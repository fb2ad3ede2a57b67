import Testing

@testable import Hosts

@Suite("Arguments of members")
struct MemberSpecTests {
    private func spec(_ change: (inout PlacedMember) -> Void = { _ in }) throws -> PlacedMember {
        let settings = MemberSpec(
            identity: MemberIdentity(cluster: "team/orders", clusterUID: "u", incarnation: "tok-1", member: "orders-0"),
            version: "3.4", clientURL: "http://127.0.0.1:21000", peerURL: "http://127.0.0.1:21001",
            initialCluster: [
                .init(name: "orders-0", url: "http://127.0.0.1:21001"),
                .init(name: "orders-1", url: "http://127.0.0.1:21003"),
            ], quotaBytes: 1 << 30, extraArguments: ["snapshot-count": "5000", "auto-compaction-retention": "1h"])
        var spec = PlacedMember(
            settings, binary: "/usr/bin/etcd", directory: try MemberDirectory("/data/orders-0"))
        change(&spec)
        return spec
    }

    @Test("The arguments match exactly; additional ones come last, in alphabetical order")
    func arguments() throws {
        #expect(
            try spec().arguments() == [
                "--name=orders-0", "--data-dir=/data/orders-0/data", "--listen-client-urls=http://127.0.0.1:21000",
                "--advertise-client-urls=http://127.0.0.1:21000", "--listen-peer-urls=http://127.0.0.1:21001",
                "--initial-advertise-peer-urls=http://127.0.0.1:21001",
                "--initial-cluster=orders-0=http://127.0.0.1:21001,orders-1=http://127.0.0.1:21003",
                "--initial-cluster-token=tok-1", "--initial-cluster-state=new", "--logger=zap", "--log-outputs=stderr",
                "--quota-backend-bytes=1073741824", "--auto-compaction-retention=1h", "--snapshot-count=5000",
            ])
    }

    @Test("With certificates, a member accepts connections in the old and in the new way, or only with TLS")
    func certificates() throws {
        let certificates = MemberCertificates(own: "hidden", authorities: "ca", trust: "ab12", peerName: "member")
        let changing = try spec {
            $0.certificates = certificates
            $0.otherClientURL = "https://127.0.0.1:21000"
            $0.otherPeerURL = "https://127.0.0.1:21002"
            $0.extraArguments = ["enable-pprof": "false"]
        }
        let both = try changing.arguments()
        #expect(both.contains("--listen-client-urls=http://127.0.0.1:21000,https://127.0.0.1:21000"))
        #expect(both.contains("--advertise-client-urls=http://127.0.0.1:21000"))
        #expect(both.contains("--listen-peer-urls=http://127.0.0.1:21001,https://127.0.0.1:21002"))
        #expect(both.filter { $0.hasPrefix("--enable-pprof") } == ["--enable-pprof=true"])
        let encrypted = try spec {
            $0.certificates = certificates
            $0.clientURL = "https://127.0.0.1:21000"
        }
        let flags = try encrypted.arguments()
        for side in ["", "peer-"] {
            #expect(flags.contains("--\(side)cert-file=/data/orders-0/tls/member.pem"))
            #expect(flags.contains("--\(side)trusted-ca-file=/data/orders-0/tls/authorities-ab12.pem"))
            #expect(flags.contains("--\(side)client-cert-auth=true"))
        }
        #expect(flags.contains("--peer-cert-allowed-cn=member"))
        #expect("\(encrypted)".contains("certificates (trust ab12)") && !"\(encrypted)".contains("hidden"))

        // A process with one kind of connection must be restarted to accept both, whatever other flags it has.
        let running = MemberObservation(
            state: .stopped, commandLine: [changing.binary] + both, holdsData: true, owner: nil)
        #expect(running.hasSettings(of: changing))
        #expect(!running.hasSettings(of: encrypted))
    }

    @Test(
        "A reserved flag is rejected in every notation",
        arguments: [
            "name", "data-dir", "--data-dir", "-data-dir", "data-dir=/x", "wal-dir", "listen-client-urls",
            "listen-metrics-urls", "advertise-client-urls", "initial-cluster", "initial-cluster-token",
            "initial-advertise-peer-urls", "force-new-cluster", "config-file", "log-outputs", "logger", "cert-file",
            "key-file", "trusted-ca-file", "client-cert-auth", "peer-cert-file", "peer-auto-tls", "auto-tls",
            "quota-backend-bytes", "discovery-srv", "proxy", "strict-reconfig-check", "unsafe-no-fsync",
            "enable-log-rotation", "next-cluster-version-compatible",
        ])
    func reserved(flag: String) throws {
        let error = try #require(throws: NodeError.self) {
            try spec { $0.extraArguments = [flag: "x"] }.arguments()
        }
        guard case .reservedFlag(let member, let named, _) = error else {
            Issue.record("not a reserved flag: \(error)")
            return
        }
        #expect(named == flag)
        #expect(member == "orders-0 of team/orders")
        #expect(error.description.contains("--\(flag) cannot be set, because "))
    }

    struct Refusal: Sendable {
        var words: String
        var change: @Sendable (inout PlacedMember) -> Void

        init(_ words: String, _ change: @escaping @Sendable (inout PlacedMember) -> Void) {
            (self.words, self.change) = (words, change)
        }
    }

    static let refusals: [Refusal] = [
        Refusal("the name \"\" must consist of") { $0.identity.member = "" },
        Refusal("the name \"a,b\" must consist of") { $0.identity.member = "a,b" },
        Refusal("no incarnation") { $0.identity.incarnation = "" },
        Refusal("not an absolute path") { $0.binary = "etcd" },
        Refusal("is not a single http or https URL") { $0.clientURL = "127.0.0.1:1" },
        Refusal("has no certificate for https://127.0.0.1:1") { $0.clientURL = "https://127.0.0.1:1" },
        Refusal("are both") { $0.clientURL = $0.peerURL },
        Refusal("does not contain the member") { $0.initialCluster.removeFirst() },
        Refusal("twice") { $0.initialCluster.append($0.initialCluster[1]) },
        Refusal("not positive") { $0.quotaBytes = 0 },
        Refusal("is not a valid flag name") { $0.extraArguments = ["Snapshot Count": "1"] },
        Refusal("control character") { $0.extraArguments = ["snapshot-count": "1\n2"] },
    ]

    @Test("The error for an invalid spec names the problem", arguments: refusals)
    func invalid(refusal: Refusal) throws {
        let error = try #require(throws: NodeError.self) { try spec(refusal.change).arguments() }
        guard case .invalidSpec = error else {
            Issue.record("not an invalid spec: \(error)")
            return
        }
        #expect(error.description.contains(refusal.words))
    }

    @Test(
        "A home must be an absolute path without . and ..", arguments: ["data", "/a/../b", "/a/./b", "/", "", "/a\nb"])
    func directory(path: String) {
        #expect(throws: NodeError.self) { try MemberDirectory(path) }
    }

    @Test("Additional slashes are removed from the path of a home")
    func plainPath() throws {
        #expect(try MemberDirectory("//data//m0/").path == "/data/m0")
    }
}
