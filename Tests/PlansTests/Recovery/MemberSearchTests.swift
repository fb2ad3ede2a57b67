import Model
import Testing

@testable import Plans

/// When the hosts are asked for members that the record lacks.
struct MemberSearchTests {
    @Test("The hosts are asked if etcd lists the name of a member whose recorded process cannot be that member")
    func successor() {
        let situation = ClusterPlanTests.situation()
        var (cluster, builder) = (EtcdCluster(), ClusterStatusBuilder(now: situation.now))
        (cluster.spec, cluster.status) = (situation.spec, situation.status)
        (cluster.status.clusterID, builder.health, builder.processes) = ("9", situation.health, situation.processes)
        let rows: [(MemberTrouble?, Set<MemberID>?)] = [
            (nil, nil), (.environment, nil), (.dataLost, [1, 2, 3]), (.removed, [1, 2, 3]),
        ]
        for (trouble, listed) in rows {
            builder.processes["m-1"]?.trouble = trouble
            #expect(MemberSearch.question(about: cluster, builder)?.listed == listed)
        }
    }
}
