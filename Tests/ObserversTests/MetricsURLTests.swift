import Inspectors
import Model
import Observers
import TestSupport
import Testing

/// The quota and the metrics of members that Lodestone does not run.
@Suite(.timeLimit(.minutes(10)))
struct MetricsURLTests {
    @Test("The quota is read from the member's own page, never from that of another member")
    func ownPage() async throws {
        try await withRealEtcd(quota: 16 << 20) { etcd in
            try await withRealEtcd(quota: 32 << 20) { other in
                var target = ClusterTarget(endpoints: etcd.endpoints)
                target.metricsURLs = other.endpoints
                let observer = HealthObserver(finder: MemberFinder(engine: sharedEngine))
                #expect(await observer.observe(target, named: "test", timeout: .seconds(30)).quota == .mebibytes(16))
            }
        }
    }

    @Test(
        "A client port that serves only gRPC is a finding, which a metrics URL ends",
        arguments: RealEtcd.availableReleases.filter {
            EtcdVersion($0.number) ?? EtcdVersion(0, 0, 0) >= EtcdVersion(3, 5, 8)
        }.suffix(1))
    func splitPorts(release: RealEtcd.Version) async throws {
        // With TLS, the members of these tests have a port for metrics.
        let fixture = try TLSFixture()
        let flags = ["--listen-client-http-urls=https://127.0.0.1:\(try FreePort.next())"]
        try await withRealEtcd(version: release, tls: fixture.server, quota: 16 << 20, extraArguments: flags) { etcd in
            let finder = MemberFinder(engine: sharedEngine)
            let health = HealthObserver(finder: finder)
            func judge(_ urls: [String]) async -> (quota: ByteCount?, codes: [String]) {
                var (target, memory) = (ClusterTarget(endpoints: etcd.endpoints, tls: fixture.client), CheckupMemory())
                target.metricsURLs = urls
                let seen = await CheckupObserver(finder: finder, selection: CheckCatalogue.selection).observe(
                    target, named: "test", timeout: .seconds(30))
                return (
                    await health.observe(target, named: "test", timeout: .seconds(30)).quota,
                    CheckupInspector().inspect(CheckupEvidence(seen), &memory).outcome(of: "metrics")
                )
            }
            #expect(await judge([]).codes == ["MetricsUnavailable"])
            #expect(await judge(["http://127.0.0.1:\(etcd.members[0].healthPort)"]) == (.mebibytes(16), []))
        }
    }
}
