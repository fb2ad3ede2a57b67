import Inspectors
import Model
import Testing

/// Whether the revision of cluster 7 went back; it had revision 100.
struct HistoryJudgeTests {
    private static let start = Timestamp(secondsSinceEpoch: 1000)

    /// An observation of members with these revisions, of which the first one leads; nil is a dead member.
    private static func observation(
        _ revisions: [Int64?], after seconds: Int = 10, took: Int = 0, pending: UInt64 = 0, cluster: ClusterID = 7
    ) -> HealthObservation {
        let members = revisions.enumerated().map { index, revision in
            var member = HealthInspectorTests.member(index + 1, revision == nil ? .dead : .serving, cluster: cluster)
            guard let revision, var sample = member.status.answer?.answer else { return member }
            (sample.revision, sample.raftIndex) = (revision, sample.raftAppliedIndex + pending)
            member.status = .answered(Timed(sample, .milliseconds(1)))
            return member
        }
        var seen = HealthObservation(takenAt: start + .seconds(seconds), members: members, expectedClusterID: 7)
        seen.startedAt = seen.takenAt - .milliseconds(took)
        return seen
    }

    private static func cluster(after observations: HealthObservation...) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "cp", namespace: "default")
        (cluster.status.clusterID, cluster.status.incarnation) = ("7", "7")
        for seen in [observation([100], after: 0)] + observations {
            cluster.status.history = HistoryJudge(seen, of: cluster).history
        }
        return cluster
    }

    private static func findings(_ cluster: EtcdCluster, _ observation: HealthObservation) -> [Finding] {
        HealthInspector(thresholds: InspectionThresholds(), cluster: cluster).inspect(observation).findings
            .filter { $0.code == .revisionWentBack }
    }

    @Test(
        "Only a lower revision of the leader or of a majority is a loss",
        arguments: [
            (observation([1]), 100, 1), (observation([100]), 100, nil), (observation([120]), 120, nil),
            (observation([40, nil, nil]), 100, 40), (observation([nil, 40, 40]), 100, 40),
            (observation([nil, 40, nil]), 100, nil), (observation([100, 40, 40]), 100, nil),
            (observation([110, 110, 900]), 110, nil), (observation([95], pending: 5), 100, nil),
            (observation([95], pending: 4), 100, 95), (observation([1], after: 0), 100, nil),
            (observation([1], cluster: 8), 100, nil), (observation([nil]), 100, nil),
            (observation([99, 99, 99], after: 1, took: 200), 100, nil),
            (observation([95, 95, nil], after: 3, took: 3000), 100, nil),
            (observation([95, 95, 95], after: 3), 100, 95),
        ] as [(HealthObservation, Int64, Int64?)])
    func loss(seen: HealthObservation, highest: Int64, lower: Int64?) {
        let history = Self.cluster(after: seen).history
        #expect(history?.highestRevision == highest && history?.lowerRevision == lower)
        #expect(Self.findings(Self.cluster(), seen).map(\.severity) == (lower == nil ? [] : [.critical]))
    }

    @Test("A fork is critical at any revision, and holds the former backups until a user accepts it")
    func fork() {
        var cluster = Self.cluster()
        cluster.status.history?.forkedRevision = 98
        let seen = Self.observation([120])
        cluster.status.history = HistoryJudge(seen, of: cluster).history
        let findings = Self.findings(cluster, seen)
        #expect(findings.map(\.severity) == [.critical] && findings[0].message.contains("change of revision 98"))
        #expect(cluster.backupIncarnation == "7-unaccepted")
        cluster.metadata.annotations[EtcdCluster.acceptedLoss] = "100"
        cluster.status.history = HistoryJudge(seen, of: cluster).history
        #expect(Self.findings(cluster, seen).isEmpty && cluster.backupIncarnation == "7-accepted-1010")
    }

    @Test("A history that a person gives up ends its incarnation once, also without a lower revision")
    func givenUp() {
        var cluster = Self.cluster()
        cluster.metadata.annotations[EtcdCluster.givenUpIncarnation] = "7"
        for seconds in [10, 20] {
            cluster.status.history = HistoryJudge(Self.observation([120], after: seconds), of: cluster).history
            #expect(cluster.backupIncarnation == "7-accepted-1010" && cluster.history?.highestRevision == 120)
        }
    }

    @Test("A loss stays when new writes pass the former revision, until exactly this loss is accepted")
    func acceptance() {
        var cluster = Self.cluster(after: Self.observation([1]), Self.observation([500], after: 20))
        let later = Self.observation([600], after: 30)
        #expect(cluster.backupIncarnation == "7-unaccepted")
        #expect(Self.findings(cluster, later).first?.remedy.contains("accept cp --lost-revision 100") ?? false)
        cluster.metadata.annotations[EtcdCluster.acceptedLoss] = "99"
        #expect(Self.findings(cluster, later).count == 1)
        cluster.metadata.annotations[EtcdCluster.acceptedLoss] = "100"
        #expect(Self.findings(cluster, later).isEmpty)
        cluster.status.history = HistoryJudge(later, of: cluster).history
        #expect(cluster.history?.highestRevision == 600 && cluster.history?.acceptedTime == later.takenAt)
        #expect(cluster.backupIncarnation == "7-accepted-1030")
        cluster.status.history = HistoryJudge(Self.observation([2], after: 40), of: cluster).history
        #expect(cluster.acceptedIncarnation == "7-accepted-1030")
        #expect(cluster.backupIncarnation == "7-accepted-1030-unaccepted")
    }

    @Test("A record that stands for another cluster ID begins a new history")
    func otherCluster() {
        var cluster = Self.cluster(after: Self.observation([1]))
        cluster.status.clusterID = "8"
        let history = HistoryJudge(Self.observation([3], cluster: 8), of: cluster).history
        #expect(history?.highestRevision == 3 && history?.wentBack == false && cluster.backupIncarnation == "7")
    }
}
