import Crypto
import Etcd
import Model
import Observers
import TestSupport
import Testing
import Transport

@Suite(.timeLimit(.minutes(5)))
struct LoginRenewalTests {
    private static let root = EtcdCredentials(user: "root", password: "root-secret")

    private func enableUsers(_ client: EtcdClient) async throws {
        try await client.userAdd("root", password: Self.root.password)
        try await client.userGrantRole("root", role: "root")
        try await client.authEnable()
    }

    @Test("Clients with a certificate that connected before users were enabled log in, for calls and for snapshots")
    func enabledLater() async throws {
        let authority = try CertificateAuthority(commonName: "test authority", lifetime: .seconds(86_400))
        let server = try authority.issueServerCertificate(
            commonName: "etcd", hosts: ["127.0.0.1"], lifetime: .seconds(3600))
        try await withTemporaryDirectory("login") { directory in
            let files = RealEtcd.TLS(
                authority: "\(directory)/ca", certificate: "\(directory)/cert", key: "\(directory)/key",
                client: ("\(directory)/cert", "\(directory)/key"), requiresClientCertificate: true)
            try writeTextFile(files.authority, authority.certificatePEM)
            try writeTextFile(files.certificate, server.certificatePEM)
            try writeTextFile(files.key, server.privateKeyPEM, mode: 0o600)
            try await withRealEtcd(tls: files) { etcd in
                let engine = HTTPEngine()
                defer { engine.shutdown() }
                let tls = TLSOptions(
                    certificateAuthority: authority.certificatePEM, clientCertificate: server.certificatePEM,
                    clientKey: server.privateKeyPEM)
                let endpoint = try Endpoint(url: etcd.endpoints[0], tls: tls)
                let clients = (0..<3).map { _ in EtcdClient(engine: engine, endpoint: endpoint, credentials: Self.root)
                }
                for client in clients { try await client.put("a", "1") }
                try await enableUsers(clients[0])
                #expect(try await clients[0].get("a")?.version == 3)
                #expect(try await clients[1].hashKV().hash != 0)
                var snapshot = try await clients[2].snapshot().makeAsyncIterator()
                #expect(try await snapshot.next() != nil)
            }
        }
    }

    @Test("The limit of a call also ends its wait for a login at a member that hangs")
    func hangingMember() async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let endpoint = try Endpoint(url: etcd.endpoints[0])
            try await enableUsers(EtcdClient(engine: engine, endpoint: endpoint))
            let client = EtcdClient(engine: engine, endpoint: endpoint, credentials: Self.root, timeout: .seconds(60))
            etcd.pause(0)
            let error = await #expect(throws: EtcdError.self) { try await client.status(timeout: .milliseconds(100)) }
            etcd.resume(0)
            #expect(error?.code == .timeout && error?.message == "no answer to the login before the deadline")
            #expect(try await client.get("a") == nil)
        }
    }

    @Test("A client whose token is from the cluster before a restore reads again")
    func restored() async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let endpoint = try Endpoint(url: etcd.endpoints[0])
            let first = EtcdClient(engine: engine, endpoint: endpoint, credentials: Self.root)
            // The token contains the raft index, which the restored member does not reach.
            for number in 0..<50 { try await first.put("a", "\(number)") }
            let snapshot = "\(etcd.scratchDirectory)/snapshot.db"
            try await enableUsers(first)
            _ = try await etcd.etcdctl("--user", "root:\(Self.root.password)", "snapshot", "save", snapshot)
            let client = EtcdClient(engine: engine, endpoint: endpoint, credentials: Self.root)
            #expect(try await client.get("a")?.version == 50)
            try await etcd.kill(0)
            let data = etcd.members[0].dataDirectory
            _ = try await ChildProcess.run("/bin/mv", [data, "\(data).former"])
            try await etcd.restore(snapshot)
            try await etcd.launch(0)
            try await eventually("the client reads", timeout: .seconds(30)) {
                (try? await client.get("a", timeout: .seconds(1))?.version) == 50
            }
        }
    }
}
