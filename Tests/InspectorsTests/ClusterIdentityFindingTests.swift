import Inspectors
import Model
import Testing

/// Findings for answers of other clusters; the record is for cluster 7.
struct ClusterIdentityFindingTests {
    private static func judge(_ members: [MemberHealth], strangers: [ForeignEndpoint] = []) -> Judgement {
        let observation = HealthObservation(
            takenAt: Timestamp(secondsSinceEpoch: 0), members: members, expectedClusterID: 7, strangers: strangers)
        return HealthInspector(thresholds: HealthInspectorTests.thresholds).inspect(observation)
    }

    private static func member(
        _ index: Int, _ state: HealthInspectorTests.State, cluster: ClusterID = 7, alarms: [RaisedAlarm] = []
    ) -> MemberHealth {
        HealthInspectorTests.member(index, state, cluster: cluster, alarms: alarms)
    }

    @Test("An endpoint of another cluster is reported, and that cluster does not count")
    func stranger() {
        let judgement = Self.judge(
            [Self.member(1, .serving)], strangers: [ForeignEndpoint(endpoint: "http://h:1", clusterID: 0xb)])
        #expect(judgement.verdict == .degraded)
        #expect(judgement.findings.map(\.code) == [.differentClusters])
        #expect(
            judgement.findings.first?.message == "http://h:1 belongs to cluster b; this record is for cluster 7")
        #expect(judgement.findings.first?.severity == .critical)
        #expect(judgement.findings.first?.remedy.contains("accept-cluster-id") == false)
    }

    @Test("A member that formed its own cluster proves no quorum of this one")
    func reformed() {
        let alone = Self.judge([
            Self.member(1, .alone), Self.member(2, .dead), Self.member(3, .serving, cluster: 8),
        ])
        #expect(alone.verdict == .quorumLost)
        #expect(alone.findings.contains { $0.code == .differentClusters && $0.members == ["m3"] })
        #expect(alone.evidence.last?.verdict == .unknown)
        let unreachable = Self.judge([
            Self.member(1, .dead), Self.member(2, .dead), Self.member(3, .serving, cluster: 8),
        ])
        #expect(unreachable.verdict == .unknown)
        #expect(!unreachable.findings.contains { $0.code == .clusterReplaced })
        #expect(unreachable.findings.contains { $0.remedy.contains("accept-cluster-id") })
    }

    @Test("Beside a recovered cluster, the finding names the former nodes", arguments: [true, false])
    func formerNodes(isFollowed: Bool) throws {
        var cluster = EtcdCluster()
        (cluster.metadata.name, cluster.metadata.namespace, cluster.spec.provider) = ("prod", "default", .imported)
        var observation = HealthObservation(
            takenAt: Timestamp(secondsSinceEpoch: 0),
            members: [Self.member(1, .serving), Self.member(2, .serving, cluster: 8)],
            expectedClusterID: isFollowed ? 8 : 7)
        if isFollowed { cluster.formerClusterIDs = ["7"] } else { observation.restoredClusterIDs = [8] }
        let judgement = HealthInspector(thresholds: HealthInspectorTests.thresholds, cluster: cluster).inspect(
            observation)
        let finding = try #require(judgement.findings.first { $0.code == .differentClusters })
        #expect(finding.members == ["m1"] && finding.message.hasPrefix("m1 runs the former cluster 7"))
        #expect(finding.remedy.contains("`lodestone recover prod --here` as root on the machine of m1"))
    }

    @Test("If another cluster answers on known nodes, the remedy begins with a recovery", arguments: [true, false])
    func recovered(hasNodes: Bool) throws {
        var (cluster, node) = (EtcdCluster(), ClusterNode())
        (cluster.metadata.name, cluster.metadata.namespace, cluster.spec.provider) = ("prod", "default", .imported)
        (node.name, node.member) = ("cp1", "m1")
        cluster.nodes = hasNodes ? [node] : []
        let observation = HealthObservation(
            takenAt: Timestamp(secondsSinceEpoch: 0), members: [Self.member(1, .serving, cluster: 8)],
            expectedClusterID: 7, strangers: [])
        let judgement = HealthInspector(thresholds: HealthInspectorTests.thresholds, cluster: cluster).inspect(
            observation)
        let remedy = try #require(judgement.findings.first { $0.code == .clusterReplaced }).remedy
        #expect(remedy.hasPrefix("If you have recovered it, run `lodestone recover prod --here`") == hasNodes)
        #expect(remedy.contains("correct spec.endpoints"))
    }

    @Test("Alarms of another cluster are ignored")
    func alarms() {
        let alarm = RaisedAlarm(kind: .corrupt, memberID: 3)
        let judgement = Self.judge([Self.member(1, .serving), Self.member(3, .serving, cluster: 8, alarms: [alarm])])
        #expect(judgement.findings.map(\.code) == [.differentClusters])
        #expect(judgement.verdict == .degraded)
    }
}
