import Inspectors
import Model
import TestSupport
import Testing

@testable import Observers

@Suite(.timeLimit(.minutes(10)))
struct MemberQuotasTests {
    @Test("A checkup gives the probes a quota that they could not read, but only that of its own cluster")
    func fromCheckup() async throws {
        try await withRealEtcd(quota: 64 << 20) { etcd in
            let (finder, target) = (MemberFinder(engine: sharedEngine), ClusterTarget(endpoints: etcd.endpoints))
            let seen = await HealthObserver(finder: finder).observe(target, named: "a", timeout: .seconds(30))
            var member = try #require(await finder.members(of: target, named: "a", timeout: .seconds(30)).members.first)
            member.client = nil
            let quotas = MemberQuotas(finder: finder)
            func quota() async -> ByteCount? {
                await quotas.smallest(of: [(member, seen.members[0])], target, named: "a", timeout: .seconds(1))
            }
            #expect(await quota() == nil)
            let checkup = await CheckupObserver(finder: finder, selection: CheckCatalogue.selection)
                .observe(target, named: "a", timeout: .seconds(30))
            quotas.take(from: checkup, named: "b")
            #expect(await quota() == nil)
            quotas.take(from: checkup, named: "a")
            #expect(await quota() == ByteCount(64 << 20))
        }
    }
}
