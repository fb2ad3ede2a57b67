import Model
import Testing

@testable import Plans

struct ClusterIdentityTests {
    private func cluster(_ provider: Provider, id: String, incarnation: String) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.spec.provider = provider
        cluster.status.clusterID = id
        cluster.status.incarnation = incarnation
        return cluster
    }

    private func seen(_ ids: ClusterID...) -> HealthObservation {
        HealthObservation(
            takenAt: .now,
            members: ids.enumerated().map { index, id in
                var member = MemberHealth(name: "m\(index)", id: nil, endpoint: "", isLearner: false)
                let sample = StatusSample(
                    clusterID: id, memberID: 1, version: "3.4.23", leader: 1, raftTerm: 1, raftIndex: 1,
                    raftAppliedIndex: 1, revision: 1, dbSize: 1, dbSizeInUse: 1, isLearner: false)
                member.status = .answered(Timed(sample, .zero))
                return member
            })
    }

    @Test("Another cluster at the same address gets its own incarnation, and the record keeps its cluster ID")
    func foreign() {
        var record = cluster(.imported, id: "a", incarnation: "a")
        #expect(ClusterIdentity.settle(&record, by: seen(0xb, 0xb)))
        #expect(record.status.incarnation == "b")
        #expect(record.status.clusterID == "a")
        // When the first cluster returns, its backups continue.
        #expect(ClusterIdentity.settle(&record, by: seen(0xa)))
        #expect(record.status.incarnation == "a")
    }

    @Test("A record accepts another cluster after a person annotated it with the new ID")
    func accepted() {
        var record = cluster(.imported, id: "a", incarnation: "a")
        record.metadata.annotations[EtcdCluster.acceptedClusterID] = "b"
        _ = ClusterIdentity.settle(&record, by: seen(0xb))
        #expect(record.status.clusterID == "b")
        _ = ClusterIdentity.settle(&record, by: seen(0xc))
        #expect(record.status.clusterID == "b")
    }

    @Test("Only a person's acceptance is noted as a choice, once, with the clusters before it")
    func choice() {
        var record = cluster(.imported, id: "a", incarnation: "a")
        record.metadata.annotations[EtcdCluster.acceptedClusterID] = "b"
        ClusterIdentity.leave("a", &record)
        _ = ClusterIdentity.settle(&record, by: seen(0xb))
        #expect(record.status.acceptances.isEmpty)
        record.metadata.annotations[EtcdCluster.acceptedClusterID] = "a"
        for _ in 0..<2 { _ = ClusterIdentity.settle(&record, by: seen(0xa)) }
        #expect(record.status.acceptances.map { [$0.clusterID] + $0.before } == [["a", "a", "b"]])
        #expect(record.formerClusterIDs == ["b"] && record.status.incarnation == "a")
    }

    @Test("A cluster that the record has left gets its backups back only from a person")
    func former() {
        var record = cluster(.imported, id: "a", incarnation: "a")
        record.metadata.annotations[EtcdCluster.acceptedClusterID] = "b"
        #expect(ClusterIdentity.settle(&record, by: seen(0xb)))
        #expect(!ClusterIdentity.settle(&record, by: seen(0xa, 0xa)) && record.status.incarnation == "b")
        record.metadata.annotations[EtcdCluster.acceptedClusterID] = "a"
        #expect(ClusterIdentity.settle(&record, by: seen(0xa, 0xa)) && record.formerClusterIDs == ["b"])
    }

    @Test("The size from before a recovery outlasts a second one that comes before the nodes have joined")
    func formerSize() {
        var record = cluster(.imported, id: "a", incarnation: "a")
        for (id, size) in [("a", 3), ("b", 1)] {
            record.metadata.annotations[EtcdCluster.acceptedClusterID] = "c"
            record.status.members = Array(repeating: MemberStatus(), count: size)
            ClusterIdentity.leave(id, &record)
            #expect(record.formerSize == 3)
        }
    }

    @Test("Members of different clusters do not change the record")
    func mixed() {
        var record = cluster(.imported, id: "", incarnation: "")
        #expect(!ClusterIdentity.settle(&record, by: seen(0xa, 0xb)))
        #expect(record.status.clusterID.isEmpty && record.status.incarnation.isEmpty)
        #expect(!ClusterIdentity.settle(&record, by: seen(0xa, 0xa)))
        #expect(record.status.incarnation == "a")
    }

    @Test("A Local cluster keeps its incarnation and its first cluster ID")
    func local() {
        var record = cluster(.local, id: "", incarnation: "token")
        #expect(!ClusterIdentity.settle(&record, by: seen(0xa)))
        #expect(!ClusterIdentity.settle(&record, by: seen(0xb)))
        #expect(record.status.incarnation == "token")
        #expect(record.status.clusterID == "a")
    }

    @Test("A cluster behind only some endpoints does not replace the record's cluster")
    func mixedEndpoints() {
        var unsettled = cluster(.imported, id: "", incarnation: "")
        var health = seen(0xa)
        health.strangers = [ForeignEndpoint(endpoint: "http://h:1", clusterID: 0xb)]
        #expect(!ClusterIdentity.settle(&unsettled, by: health))
        #expect(unsettled.status.clusterID.isEmpty)
        // A member that does not answer may belong to the record's own cluster.
        var record = cluster(.imported, id: "a", incarnation: "a")
        health = seen(0xb)
        health.expectedClusterID = 0xa
        health.members.append(MemberHealth(name: "m9", id: nil, endpoint: "", isLearner: false))
        #expect(!ClusterIdentity.settle(&record, by: health))
        #expect(record.status.incarnation == "a")
        health.members.removeLast()
        #expect(ClusterIdentity.settle(&record, by: health))
        #expect(record.status.incarnation == "b")
    }
}
