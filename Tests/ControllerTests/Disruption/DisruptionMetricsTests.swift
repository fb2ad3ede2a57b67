import Model
import Testing

@testable import Controller
@testable import Telemetry

struct DisruptionMetricsTests {
    @Test("The metrics begin with the fleet: its limit, its active and waiting turns, and the longest turn")
    func fleet() {
        let now = Timestamp(secondsSinceEpoch: 1_000_000)
        let ages: [Int?] = [6, nil, 4, nil, nil, 1, nil]
        let clusters = ages.map { age in
            var turn = ClusterDisruption("m", for: .version, hosts: ["a1"], zones: ["a"], at: now)
            turn.state = age == nil ? .waiting : .active
            turn.startTime = age.map { now - .seconds($0) }
            var cluster = EtcdCluster()
            cluster.status.disruption = turn
            return cluster
        }
        let families = DisruptionMetrics.families(clusters, DisruptionLimits(perHost: 1, perZone: 2, total: 3), at: now)
        #expect(families.map { $0.samples.first?.value } == [3, 3, 4, 6])
    }
}
