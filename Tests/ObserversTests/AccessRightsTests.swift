import Etcd
import Inspectors
import Model
import TestSupport
import Testing
import Transport

@testable import Observers

/// Observes clusters that require authentication, as users without the rights for it.
@Suite(.timeLimit(.minutes(10)))
struct AccessRightsTests {
    private func observe(_ target: ClusterTarget) async -> (health: Judgement, consistency: Judgement) {
        let engine = HTTPEngine(name: "test")
        defer { engine.shutdown() }
        let finder = MemberFinder(engine: engine)
        let health = await HealthObserver(finder: finder).observe(target, named: "test", timeout: .seconds(10))
        var budget = ComparisonBudget()
        let comparison = await ConsistencyObserver.forTests(finder, pause: .milliseconds(100)).observe(
            target, named: "test", timeout: .seconds(10), budget: &budget)
        let thresholds = InspectionThresholds()
        return (
            HealthInspector(thresholds: thresholds).inspect(health),
            ConsistencyInspector(thresholds: thresholds).inspect(comparison)
        )
    }

    /// Requires authentication; only the user `root` has the role root.
    private func secure(_ etcd: RealEtcd) async throws {
        for user in ["root:secret", "weak:secret"] { try await etcd.etcdctl("user", "add", user) }
        try await etcd.etcdctl("user", "grant-role", "root", "root")
        try await etcd.etcdctl("auth", "enable")
    }

    /// Expects that the members count as serving, and that the findings name the missing right.
    private func expectMissingRight(_ target: ClusterTarget, _ release: RealEtcd.Version) async {
        let (health, consistency) = await observe(target)
        // In this release, a Status also needs the role root.
        let isStatusRefused = release == .v3_5_30
        #expect(health.verdict == (isStatusRefused ? .degraded : .healthy), "\(health)")
        #expect(health.findings.map(\.code) == (isStatusRefused ? [.accessRefused] : []), "\(health)")
        #expect(consistency.verdict == .unknown)
        for finding in health.findings + consistency.findings {
            #expect(finding.severity == .warning && finding.remedy.contains("role root"), "\(finding)")
        }
    }

    @Test("A user without the role root, and one with it", arguments: RealEtcd.availableReleases)
    func user(release: RealEtcd.Version) async throws {
        try await withRealEtcd(version: release) { etcd in
            try await secure(etcd)
            var target = ClusterTarget(
                endpoints: etcd.endpoints, credentials: EtcdCredentials(user: "weak", password: "secret"))
            await expectMissingRight(target, release)
            target.credentials = EtcdCredentials(user: "root", password: "secret")
            let (health, consistency) = await observe(target)
            #expect(health.verdict == .healthy && consistency.verdict == .consistent, "\(health) \(consistency)")
        }
    }

    @Test("A client certificate whose common name is no etcd user", arguments: RealEtcd.availableReleases)
    func certificate(release: RealEtcd.Version) async throws {
        let certificates = try TLSFixture()
        try await withRealEtcd(
            version: release, tls: certificates.server
        ) { etcd in
            try await secure(etcd)
            await expectMissingRight(ClusterTarget(endpoints: etcd.endpoints, tls: certificates.client), release)
        }
    }
}
