import Model
import Testing

@testable import Inspectors
@testable import Plans

/// Restarts, elections and missing votes, from the observations through the status to the findings.
struct RepetitionTests {
    /// A cluster that is observed every ten seconds.
    struct World {
        var cluster = EtcdCluster()
        var now = Timestamp(secondsSinceEpoch: 1_000_000)
        var term: UInt64 = 2
        var version = "3.5.30"
        var starts: [Timestamp]
        var pids: [Int64]
        var learnerByMetrics: Int?

        init(_ isLocal: Bool = false, size: Int = 3, version: String = "3.5.30") {
            cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
            cluster.spec.provider = isLocal ? .local : .imported
            cluster.status.clusterID = "9"
            self.version = version
            starts = Array(repeating: Timestamp(secondsSinceEpoch: 900_000), count: size)
            pids = Array(repeating: 100, count: size)
            observe()
        }

        var health: HealthObservation {
            let members = starts.indices.map { index in
                let id = MemberID(UInt64(index + 1))
                var member = MemberHealth(name: "m\(index)", id: id, endpoint: "http://m\(index)", isLearner: false)
                let sample = StatusSample(
                    clusterID: 9, memberID: id, version: version, leader: 1, raftTerm: term, raftIndex: 5,
                    raftAppliedIndex: 5, revision: 5, dbSize: 10, dbSizeInUse: 10, isLearner: false)
                member.status = .answered(Timed(sample, .milliseconds(1)))
                member.linearizableRead = .answered(.milliseconds(1))
                member.processStart = cluster.spec.provider == .local ? nil : starts[index]
                member.isLearnerByMetrics = index == learnerByMetrics
                return member
            }
            return HealthObservation(takenAt: now, members: members)
        }

        var judgement: Judgement {
            HealthInspector(thresholds: InspectionThresholds(), cluster: cluster).inspect(health)
        }

        mutating func observe(after seconds: Int64 = 10, crashed: Int? = nil) {
            now = now + .seconds(seconds)
            var builder = ClusterStatusBuilder(now: now)
            builder.health = health
            builder.judgement = judgement
            for index in starts.indices where cluster.spec.provider == .local {
                var process = ProcessView(
                    pid: pids[index], startTime: starts[index], newRestarts: index == crashed ? 1 : 0, message: "")
                process.hasCrashed = index == crashed
                builder.processes["m\(index)"] = process
            }
            builder.update(&cluster)
        }

        mutating func restart(_ index: Int, times: Int = 1, every seconds: Int64 = 10, isReported: Bool = false) {
            for _ in 0..<times {
                starts[index] = now + .seconds(seconds - 5)
                pids[index] += 1
                observe(after: seconds, crashed: isReported ? index : nil)
            }
        }

        mutating func elect(times: Int = 1, terms: UInt64 = 1) {
            for _ in 0..<times {
                term += terms
                observe()
            }
        }

        mutating func beginWork() {
            cluster.status.conditions.set(
                Condition(.progressing, .true, reason: "Upgrading", message: ""), at: now, generation: 1)
        }

        /// The warnings of the report; no member shows its metrics to the checkup.
        var warnings: [String] {
            let members = health.members.map { seen in
                var member = CheckupMember(name: seen.name, id: seen.id, endpoint: seen.endpoint, isLearner: false)
                member.status = seen.status.map(\.answer)
                return member
            }
            let evidence = CheckupEvidence(CheckupObservation(takenAt: now, members: members), cluster: cluster)
            let raft = RaftCheck().judge(evidence, CheckLimits(of: RaftCheck())).findings
            return (RestartJudge(cluster: cluster, now: now).findings + raft).filter { $0.severity > .info }
                .map(\.code.rawValue)
        }
    }

    struct Case: Sendable, CustomStringConvertible {
        let description: String
        let expected: [String]
        let story: @Sendable (inout World) -> Void

        init(_ description: String, _ expected: String..., story: @escaping @Sendable (inout World) -> Void) {
            (self.description, self.expected, self.story) = (description, expected, story)
        }
    }

    private static let cases: [Case] = [
        Case("three restarts between probes", "MemberKeepsRestarting") { $0.restart(1, times: 3) },
        Case("a restart every 50 minutes", "MemberKeepsRestarting") { $0.restart(1, times: 3, every: 3000) },
        Case("a restart every two hours") { $0.restart(1, times: 5, every: 7200) },
        Case("two restarts") { $0.restart(1, times: 2) },
        Case("an hour after the last restart") { world in
            world.restart(1, times: 3)
            world.observe(after: 3600)
        },
        Case("the kernel's time of the start varies") { world in
            for change in [1, -1, 1, -1] {
                world.starts[0] = world.starts[0] + .seconds(change)
                world.observe()
            }
        },
        Case("a rolling restart in which each of five members leads") { world in
            world = World(size: 5)
            for index in 0..<5 {
                world.term += 1
                world.restart(index)
            }
        },
        Case("three upgrades") { world in
            for version in ["3.5.31", "3.6.14", "3.7.1"] {
                world.version = version
                world.restart(0)
            }
        },
        Case("the only member starts three times between two probes", "MemberKeepsRestarting") { world in
            world = World(size: 1)
            world.elect(terms: 3)
        },
        Case("the only member restarts twice") { world in
            world = World(size: 1)
            for _ in 0..<2 {
                world.term += 1
                world.restart(0)
            }
        },
        Case("a Local member is killed three times", "MemberKeepsRestarting") { world in
            world = World(true)
            world.restart(2, times: 3, isReported: true)
        },
        Case("a Local member ends three times while no controller runs", "MemberKeepsRestarting") { world in
            world = World(true)
            world.restart(2, times: 3)
        },
        Case("the controller restarts members and moves the leadership") { world in
            world = World(true)
            world.beginWork()
            world.restart(2, times: 4)
            world.elect(times: 5)
        },
        Case("four elections", "LeaderChanges") { $0.elect(times: 4) },
        Case("four elections between two probes", "LeaderChanges") { $0.elect(terms: 4) },
        Case("three elections") { $0.elect(times: 3) },
        Case("one election after many attempts, without pre-vote") { world in
            world = World(version: "3.4.23")
            world.elect(terms: 30)
        },
        Case("ten elections in a day without a controller") { world in
            world.term += 10
            world.observe(after: 86_400)
        },
        Case("a quarter of an hour after the elections") { world in
            world.elect(times: 4)
            world.observe(after: 901)
        },
    ]

    @Test("Only unplanned repetition is a warning, and it ends by itself", arguments: cases)
    func judge(_ test: Case) {
        var world = World()
        test.story(&world)
        #expect(world.warnings == test.expected)
    }

    @Test("A learner in the list of voters is not ready, also after a restart has reset its metric")
    func missingVote() {
        var world = World()
        for index in [2, nil] as [Int?] {
            world.learnerByMetrics = index
            world.observe()
            #expect(world.judgement.findings.map(\.code) == [.memberWithoutVote])
            #expect(world.cluster.status.readyMembers == 2 && world.cluster.status.phase == .degraded)
        }
    }

    @Test("A member that leads has a vote, whatever its metric says")
    func leader() {
        var world = World()
        world.learnerByMetrics = 0
        #expect(world.judgement.verdict == .healthy)
    }

    @Test("The quorum does not rely on a member without a vote, which is replaced")
    func quorum() {
        let situation = ClusterPlanTests.situation { $0.status.members[2].lacksVote = true }
        #expect(throws: ChangeRefusal.self) { try QuorumGuard.checkStop(of: 2, among: situation.electorate) }
        guard case .act(let action) = ClusterPlan(situation: situation).next() else {
            Issue.record("the member is not replaced")
            return
        }
        #expect(action.type == .remove && action.member == "m-2")
    }
}
