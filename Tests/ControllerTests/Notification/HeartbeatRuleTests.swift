import Model
import Testing

@testable import Controller

struct HeartbeatRuleTests {
    @Test("A controller works while it stores records and observes most clusters")
    func obstacles() {
        let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
        let table: [(ages: [Int], isStoring: Bool, works: Bool)] = [
            ([], true, true), ([5], true, true), ([5], false, false), ([900], true, false), ([900, 5, 5], true, true),
        ]
        for row in table {
            let clusters: [EtcdCluster] = row.ages.map { age in
                var cluster = EtcdCluster()
                (cluster.status.phase, cluster.status.observedTime) = (.degraded, now - .seconds(age))
                return cluster
            }
            #expect(
                (Heartbeat.obstacle(clusters: clusters, findings: [], isStoring: row.isStoring, at: now) == nil)
                    == row.works, "\(row)")
        }
    }
}
