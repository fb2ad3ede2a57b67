import Etcd
import Inspectors
import Model
import Observers
import TestSupport
import Testing
import Transport

@testable import Controller

struct RequestOutcomesTests {
    @Test("Writes that etcd rejects as too large count as failed, and reads beside them do not")
    func rejectedWrites() async throws {
        try await withRealEtcd { etcd in
            try await ControllerParts.run { parts in
                let cluster = try await parts.importCluster("orders", at: etcd.endpoints)
                let target = try await parts.services.access.target(for: cluster)
                func count() async -> RequestOutcomes {
                    RequestOutcomes(
                        await parts.services.checkup.observe(target, named: "orders", timeout: .seconds(60)))
                }
                let client = EtcdClient(engine: parts.services.engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                try await client.put("a", "before")
                let before = await count()
                try await client.put("a", "small")
                for _ in 0..<3 {
                    await #expect(throws: EtcdError.self) {
                        try await client.put("a", String(repeating: "x", count: 1_600_000))
                    }
                }
                let after = await count()
                let writes = try #require(after.count(of: .writes, since: before))
                #expect(writes.all == 4 && writes.failed == 3)
                #expect(after.count(of: .reads, since: before)?.failed == 0)
            }
        }
    }
}
