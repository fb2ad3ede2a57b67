import Inspectors
import Model
import Testing

@testable import Plans

/// Each test begins after the passes have found an imported cluster healthy, at revision 10.
struct QuietHealthTests {
    private static let start = Timestamp(secondsSinceEpoch: 1_800_000_000)

    private var cluster = EtcdCluster()
    private var inspection: EtcdInspection
    private var seen = Self.probe(after: 0, revision: 10)

    init() throws {
        cluster.metadata = ObjectMeta(name: "orders")
        cluster.metadata.uid = "uid"
        cluster.spec.provider = .imported
        cluster.applyDefaults()
        var pass = ClusterPass(over: cluster, at: Self.start)
        _ = OwnedInspectionStage.step(cluster, [:], in: &pass)
        let owned = pass.observed.inspections.first { $0.spec.type == .health }
        var facts = InspectionStep.Facts(jobs: [:])
        facts.run = InspectionRun(.health(seen), of: cluster, began: Self.start, news: MemberNews(doubt: nil))
        inspection = InspectionStep.step(try #require(owned), facts, now: Self.start).record
        pass.observed.inspections = [inspection]
        cluster = EvidenceStage.step(cluster, EvidenceStage.Seen(.seen(seen)), in: &pass).record
        cluster = StatusStage.step(cluster, (), in: &pass).record
    }

    private static func probe(after seconds: Int, revision: Int64, term: UInt64 = 2) -> HealthObservation {
        var member = MemberHealth(name: "m1", id: 1, endpoint: "http://127.0.0.1:1", isLearner: false)
        let sample = StatusSample(
            clusterID: 7, memberID: 1, version: "3.5.30", leader: 1, raftTerm: term, raftIndex: 50,
            raftAppliedIndex: 50, revision: revision, dbSize: 1000, dbSizeInUse: 1000, isLearner: false)
        member.status = .answered(Timed(sample, .milliseconds(1)))
        member.linearizableRead = .answered(.milliseconds(1))
        return HealthObservation(takenAt: start + .seconds(seconds), members: [member])
    }

    private var health: QuietHealth? { QuietHealth(inspection, of: cluster, seen: seen) }

    @Test("Probes take over only where passes would write nothing but times and figures")
    func beginning() {
        #expect(health != nil)
        let obstacles: [String: (inout Self) -> Void] = [
            "a request": { $0.inspection.metadata.annotations[EtcdInspection.requestKey] = "now" },
            "a suspension": { $0.inspection.spec.suspend = true },
            "another interval": { $0.inspection.spec.interval = .seconds(7) },
            "another owner": { $0.cluster.metadata.uid = "other" },
            "a new spec": { $0.cluster.metadata.generation = 9 },
            "a held cluster": { $0.cluster.metadata.annotations[ObjectMeta.heldKey] = "restored" },
            "a deletion": { $0.cluster.metadata.deletionTimestamp = Self.start },
            "another phase": { $0.cluster.status.phase = .degraded },
            "a former verdict, which would get the new time": { $0.cluster.status.inspections[0].verdict = .degraded },
            "a slow probe": { $0.seen.members[0].linearizableRead = .answered(.seconds(4)) },
            "an election": { $0.seen = Self.probe(after: 1, revision: 10, term: 3) },
        ]
        for (name, change) in obstacles {
            var changed = self
            change(&changed)
            #expect(changed.health == nil, "\(name)")
        }
    }

    @Test("A revision below that of a backup is news, even if no probe saw a higher one", arguments: [10, 19, 20])
    mutating func lostRevision(revision: Int64) throws {
        cluster.status.history?.highestRevision = 20
        var quiet = try #require(health)
        let isTaken = quiet.take(Self.probe(after: 10, revision: revision))
        #expect(isTaken == (revision == 20))
    }

    @Test("Probes change no record that has a later probe, or waits for a pass")
    mutating func overtaken() throws {
        var quiet = try #require(health)
        _ = quiet.take(Self.probe(after: 10, revision: 11))
        #expect(quiet.shown(in: cluster).status.revision == 11)
        #expect(quiet.shown(in: inspection).status.history.first?.runs == 2)
        cluster.status.observedTime = Self.start + .seconds(11)
        inspection.metadata.generation = 9
        #expect(quiet.shown(in: cluster) == cluster)
        #expect(quiet.shown(in: inspection) == inspection)
    }
}
