import Model
import Testing

@testable import Inspectors
@testable import Plans

/// What is decided and reported about the members of `spec.learners`, as tables.
struct LearnerPlanTests {
    private static let name = "m-learner-0"

    /// Three voting members at index 100, and a learner that follows them.
    private static func situation(_ change: (inout ClusterSituation) -> Void = { _ in }) -> ClusterSituation {
        ClusterPlanTests.situation { situation in
            (situation.metadata, situation.spec.learners) = (ObjectMeta(name: "m"), ClusterLearners())
            var learner = MemberStatus(learnerOf: cluster(situation), on: "local", at: "127.0.0.1", ports: [7, 17])
            (learner.id, learner.joiningFor, learner.version) = ("9", nil, "3.4.23")
            situation.status.learners = [learner]
            situation.learnerProcesses[name] = ProcessView(
                pid: 1, startTime: situation.now, newRestarts: 0, message: "")
            observe(in: &situation)
            change(&situation)
        }
    }

    private static func cluster(_ situation: ClusterSituation) -> EtcdCluster {
        var cluster = EtcdCluster()
        (cluster.metadata, cluster.spec, cluster.status) = (situation.metadata, situation.spec, situation.status)
        return cluster
    }

    /// Replaces the probes of the learner; without an index, it does not answer.
    private static func observe(in situation: inout ClusterSituation, index: UInt64? = 100, version: String = "3.4.23")
    {
        var seen = MemberHealth(name: name, id: 9, endpoint: "http://127.0.0.1:7", isLearner: true)
        if let index {
            let sample = StatusSample(
                clusterID: 9, memberID: 9, version: version, leader: 1, raftTerm: 1, raftIndex: index,
                raftAppliedIndex: index, revision: Int64(index), dbSize: 10, dbSizeInUse: 10, isLearner: true)
            (seen.status, seen.serializableRead) = (.answered(Timed(sample, .zero)), .answered(.zero))
        }
        situation.health?.learners = [seen]
    }

    private static func silence(_ situation: inout ClusterSituation) {
        observe(in: &situation, index: nil)
        situation.learnerProcesses[name] = ProcessView(newRestarts: 0, message: "", isUnknown: true)
    }

    private static func leave(_ situation: inout ClusterSituation) {
        situation.status.learners[0] = situation.status.learners[0].awaitingReturn
        situation.health?.learners = []
    }

    private static func setVoters(_ situation: inout ClusterSituation, _ change: (inout MemberSettings) -> Void) {
        var settings = situation.status.members[0].settings ?? MemberSettings()
        change(&settings)
        for index in situation.status.members.indices { situation.status.members[index].settings = settings }
        (situation.spec.version, situation.spec.storage.quota) = (settings.version, settings.quota)
    }

    private static func decision(_ change: (inout ClusterSituation) -> Void) -> String {
        switch ClusterPlan(situation: situation(change)).next() {
        case .act(let action): "\(action.type.rawValue) \(action.member)"
        case .learner(.configure(_, let settings)):
            "\(settings.version) \(settings.quota ?? ByteCount(0))\(settings.forcesRaftSnapshot == true ? " forced" : "")"
        case .learner(let step): "\(step)"
        case .wait(let reason, _), .stop(let reason, _), .hold(let reason, _): reason
        case let other: "\(other)"
        }
    }

    @Test("A learner is planned, joins, stays a learner, and leaves with its field")
    func life() {
        #expect(
            Self.decision { ($0.status.learners, $0.health) = ([], ClusterPlanTests.situation().health) } == "extend")
        #expect(Self.decision(Self.leave) == "Join \(Self.name)")
        #expect(Self.decision { _ in } == "done")
        #expect(Self.decision { $0.status.learners[0].joiningFor = .size } == "done")
        #expect(Self.decision { $0.health?.learners = [] } == "forget(\"\(Self.name)\")")
        #expect(Self.decision { $0.spec.learners = nil } == "Remove \(Self.name)")
        #expect(
            Self.decision {
                $0.spec.learners = nil
                Self.leave(&$0)
            } == "Retire \(Self.name)")
    }

    @Test("A learner makes room for a voting member, also if it is down", arguments: [true, false])
    func room(isDown: Bool) {
        func replacing(_ situation: inout ClusterSituation) {
            situation.status.members[2] = situation.status.members[2].joining(for: .repair)
            situation.health?.members.removeAll { $0.name == "m-2" }
            if isDown { Self.silence(&situation) }
        }
        #expect(Self.decision(replacing) == "Remove \(Self.name)")
        #expect(
            Self.decision {
                replacing(&$0)
                Self.leave(&$0)
                $0.processes["m-2"]?.isUnknown = true
            } == "HostSilent")
        #expect(
            Self.decision {
                replacing(&$0)
                Self.leave(&$0)
            } == "Join m-2")
        #expect(
            Self.decision {
                replacing(&$0)
                Self.setVoters(&$0) { $0.args = ["max-learners": "2"] }
            } == "Join m-2")
    }

    @Test("Unusable data is replaced unless repairs are manual, and an alarm always ends")
    func repairs() {
        #expect(Self.decision(Self.silence) == "done")
        #expect(Self.decision { $0.learnerProcesses[Self.name]?.trouble = .dataLost } == "Remove \(Self.name)")
        #expect(Self.decision { $0.outvoted = [Self.name] } == "Remove \(Self.name)")
        #expect(Self.decision { ($0.outvoted, $0.spec.repair) = ([Self.name], .manual) } == "done")
        #expect(
            Self.decision {
                $0.spec.repair = .manual
                ClusterPlanTests.observe("m-0", in: &$0, alarms: [RaisedAlarm(kind: .noSpace, memberID: 9)])
            } == "Remove \(Self.name)")
    }

    @Test("A learner follows the settings of the voting members, and its quota never shrinks")
    func settings() {
        #expect(Self.decision { Self.setVoters(&$0) { $0.quota = .gibibytes(4) } } == "3.4.23 8Gi")
        #expect(Self.decision { Self.setVoters(&$0) { $0.quota = .gibibytes(1) } } == "done")
        #expect(Self.decision { Self.setVoters(&$0) { $0.version = "3.5.30" } } == "3.5.30 4Gi")
        #expect(Self.decision { $0.learnerProcesses[Self.name]?.isOutdated = true } == "Restart \(Self.name)")
        for (isForced, expected) in [(nil, "3.5.30 4Gi forced"), (true, "3.6.10 4Gi")] as [(Bool?, String)] {
            let found = Self.decision {
                Self.setVoters(&$0) { $0.version = "3.6.10" }
                $0.status.learners[0].settings?.version = "3.5.30"
                $0.status.learners[0].settings?.forcesRaftSnapshot = isForced
            }
            #expect(found == expected)
        }
    }

    @Test("A learner that holds the cluster at an older version leaves before the next minor version")
    func clusterVersion() {
        let next = ClusterPlan.Decision.rollout(.snapshot("m-1", before: "3.6.10"))
        var situation = Self.situation {
            Self.setVoters(&$0) { $0.version = "3.5.30" }
            $0.status.learners[0].settings?.version = "3.5.30"
            $0.spec.version = "3.6.10"
        }
        #expect(
            LearnerPlan(situation: situation).next(besides: next)
                == .wait(reason: "Configuring", "\(Self.name) is starting with its new version"))
        Self.silence(&situation)
        #expect("\(LearnerPlan(situation: situation).next(besides: next))".contains("holds up the next one"))
        situation.status.learners[0].version = "3.5.30"
        #expect(LearnerPlan(situation: situation).next(besides: next) == next)
    }

    @Test("Voting members avoid the learners' machines, except in a recovery without another one")
    func placement() throws {
        var hosts = ["near", "far"].map { HostView(name: $0, address: "10.0.0.1") }
        hosts[1].labels = ["city": "b"]
        var placement = Placement(hosts: hosts, learnerSelector: ["city": "b"])
        #expect(try placement.spread(3).map(\.name) == ["near", "near", "near"])
        #expect(try placement.nextForLearner(of: EtcdClusterStatus()).name == "far")
        placement.hosts[0].silentSince = Timestamp(secondsSinceEpoch: 0)
        #expect(throws: ChangeRefusal.self) { try placement.next(besides: []) }
        #expect(try placement.refuge(besides: []).name == "far")
    }

    @Test("The lag is unknown without an answer, and a single missing write becomes a finding")
    func lag() throws {
        var situation = Self.situation()
        let start = situation.now
        func look(after seconds: Int, index: UInt64?, voters: Int64) throws -> (LearnerLag?, [FindingCode]) {
            for number in 0..<3 { ClusterPlanTests.observe("m-\(number)", in: &situation, revision: voters) }
            Self.observe(in: &situation, index: index)
            situation.health?.takenAt = start + .seconds(seconds)
            var (cluster, builder) = (Self.cluster(situation), ClusterStatusBuilder(now: start + .seconds(seconds)))
            builder.health = situation.health
            builder.update(&cluster)
            situation.status = cluster.status
            let findings = LearnerJudge(try #require(situation.health), of: cluster).findings
            return (cluster.status.learners[0].lag, findings.map(\.code))
        }
        var (lag, codes) = try look(after: 0, index: 100, voters: 100)
        #expect(lag?.entries == 0 && lag?.syncedTime == start && codes.isEmpty)
        (lag, codes) = try look(after: 10, index: 100, voters: 101)
        #expect(lag?.entries == 1 && lag?.syncedTime == start && codes.isEmpty)
        (lag, codes) = try look(after: 121, index: 100, voters: 101)
        #expect(codes == [.learnerLagging])
        (lag, codes) = try look(after: 125, index: 101, voters: 500)
        #expect(lag?.revisions == 399 && lag?.syncedTime == start + .seconds(10) && codes.isEmpty)
        (lag, codes) = try look(after: 130, index: nil, voters: 500)
        #expect(lag?.entries == nil && lag?.revisions == nil && codes.isEmpty)
        (lag, codes) = try look(after: 250, index: nil, voters: 500)
        #expect(codes == [.learnerUnreachable] && lag?.syncedTime == start + .seconds(10))
    }

    @Test(
        "A backup uses only a learner that has every write and can send a snapshot",
        arguments: [(100, "3.5.30", true), (99, "3.5.30", false), (100, "3.4.23", false)] as [(UInt64, String, Bool)])
    func backups(index: UInt64, version: String, isUsed: Bool) throws {
        let situation = Self.situation {
            $0.spec.learners?.backups = true
            Self.observe(in: &$0, index: index, version: version)
        }
        let health = try #require(situation.health)
        #expect((BackupSource.learner(of: Self.cluster(situation), in: health, by: MemberVerdict()) != nil) == isUsed)
    }

    @Test("The log of a learner proves no loss to be exact")
    func loss() {
        let data = SurvivingData(term: 2, index: 9, revision: 100, keys: 1, hashKV: 7)
        func choices(_ names: [String], lost: [String]) -> [RecoveryChoice] {
            let findings =
                names.map { RecoveryEvidence.Finding.data(data, of: MemberRemains(name: $0)) }
                + lost.map { .loss(of: MemberRemains(name: $0)) }
            return RecoveryEvidence(of: Self.cluster(Self.situation()), findings, found: [], silentHosts: []).choices
        }
        let one = choices([Self.name, "m-0"], lost: ["m-1", "m-2"])
        #expect(one.prefix(2).map(\.loss) == [.unknown, .unknown] && one.prefix(2).map(\.isLearner) == [nil, true])
        #expect(choices([Self.name, "m-0", "m-1"], lost: ["m-2"]).first?.loss == .exact)
    }

    @Test("Only etcd 3.6 with max-learners gets a second learner")
    func limit() {
        var cluster = Self.cluster(Self.situation { $0.spec.learners?.count = 2 })
        #expect(cluster.validate().map(\.message) == ["2 is not supported: etcd 3.4.23 allows one learner; use 1"])
        cluster.spec.version = "3.6.10"
        #expect(cluster.validate().count == 1)
        cluster.spec.args["max-learners"] = "2"
        #expect(cluster.validate().isEmpty)
    }
}
