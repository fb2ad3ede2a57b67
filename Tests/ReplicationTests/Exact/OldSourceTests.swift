import Etcd
import Model
import Replication
import TestSupport
import Testing
import Transport

/// What the way back reads from an old source.
@Suite(.timeLimit(.minutes(5)))
struct OldSourceTests {
    @Test(
        "A member whose port serves only gRPC is left out of the rejected writes, and a silent one is an error",
        arguments: RealEtcd.availableReleases.filter {
            EtcdVersion($0.number) ?? EtcdVersion(0, 0, 0) >= EtcdVersion(3, 5, 8)
        }.suffix(1))
    func splitPorts(release: RealEtcd.Version) async throws {
        // With TLS, the members of these tests have a port for their health.
        let fixture = try TLSFixture()
        let engine = HTTPEngine(name: "old-source")
        defer { engine.shutdown() }
        let flags = ["--listen-client-http-urls=https://127.0.0.1:\(try FreePort.next())"]
        try await withRealEtcd(version: release, tls: fixture.server, extraArguments: flags) { etcd in
            let endpoint = try Endpoint(url: etcd.endpoints[0], tls: fixture.client)
            let source = OldSource(EtcdEndpoints(EtcdClient(engine: engine, endpoint: endpoint)))
            try await eventually("the source answers") { try await source.rejectedWrites().isEmpty }
            try await etcd.stop(0)
            await #expect(throws: ReplicationError.self) { try await source.rejectedWrites() }
        }
    }
}
