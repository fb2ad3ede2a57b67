import Inspectors
import Model
import TestSupport
import Testing
import Transport

@testable import Observers

@Suite(.timeLimit(.minutes(10)))
struct BothWayProbesTests {
    @Test("A member that accepts only TLS is seen to serve, at either endpoint, and only during a change of TLS")
    func oneWay() async throws {
        let files = try TLSFixture()
        try await withRealEtcd(tls: files.server) { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let encrypted = etcd.endpoints[0]
            let plain = encrypted.replacing("https://", with: "http://")
            func observe(_ url: String, isChanging: Bool) async throws -> HealthObservation {
                let observer = HealthObserver(finder: MemberFinder(engine: engine))
                let own = ClusterTarget(endpoints: [encrypted], tls: files.client)
                let name = try #require(await observer.observe(own, named: "a", timeout: .seconds(30)).members.first)
                    .name
                var target = ClusterTarget(
                    endpoints: [], tls: files.client, knownMembers: [.init(name: name, endpoint: url)])
                if isChanging { target.bothWays = [.init(member: name, pid: 1)] }
                return await observer.observe(target, named: "b", timeout: .seconds(30))
            }
            for (url, isChanging, serves) in [(plain, true, true), (encrypted, true, true), (plain, false, false)] {
                let seen = try await observe(url, isChanging: isChanging)
                let member = try #require(seen.members.first)
                #expect(member.isServing == serves && member.acceptsOnlyTLS == isChanging, "\(member)")
                #expect(member.endpoint == url)
                let findings = HealthInspector(thresholds: InspectionThresholds()).inspect(seen).findings
                #expect(findings.contains { $0.code == .newConnectionsFail } == (isChanging && url == plain))
            }
        }
    }
}
