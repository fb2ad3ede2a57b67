import Inspectors
import Model
import Testing

@testable import Plans

struct ClusterStatusBuilderTests {
    @Test("For a member whose process exited, the status shows the reason of the exit")
    func processTrouble() {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.status.clusterID = "7"
        var member = MemberStatus()
        member.name = "orders-0"
        cluster.status.members = [member]
        var health = MemberHealth(name: "orders-0", id: 1, endpoint: "http://127.0.0.1:1", isLearner: false)
        health.connection = .failed(EvidenceFailure(.unreachable, "nothing listens there"))
        var builder = ClusterStatusBuilder(now: Timestamp(secondsSinceEpoch: 0))
        let observation = HealthObservation(takenAt: builder.now, members: [health])
        builder.health = observation
        builder.judgement = HealthInspector(thresholds: InspectionThresholds()).inspect(observation)
        builder.processes = [
            "orders-0": ProcessView(
                phase: .backingOff, newRestarts: 1, message: "its file system is full")
        ]
        builder.update(&cluster)
        #expect(cluster.status.phase == .quorumLost)
        #expect(cluster.status.conditions[.ready]?.message == "no quorum: orders-0 does not run")
        #expect(cluster.status.members[0].message == "its file system is full")
        // If the process runs, the probes provide the reason.
        builder.processes["orders-0"]?.pid = 1
        builder.update(&cluster)
        #expect(cluster.status.conditions[.ready]?.message.contains("nothing listens there") == true)
    }

    @Test(
        "Before the first comparison, the status says whether one is enabled",
        arguments: [(true, "the members were not compared yet"), (false, "no consistency inspection is enabled")])
    func notInspected(isEnabled: Bool, message: String) {
        var cluster = EtcdCluster()
        cluster.spec.inspections.consistency.enabled = isEnabled
        var builder = ClusterStatusBuilder(now: Timestamp(secondsSinceEpoch: 0))
        builder.update(&cluster)
        let condition = cluster.status.conditions[.consistent]
        #expect(condition?.status == .unknown && condition?.message == message)
    }

    private static func observed(
        _ situation: ClusterSituation, _ change: (inout ClusterStatusBuilder) -> Void = { _ in }
    )
        -> EtcdClusterStatus
    {
        var cluster = EtcdCluster()
        cluster.status = situation.status
        (cluster.status.phase, cluster.status.clusterID) = (.running, "9")
        var builder = ClusterStatusBuilder(now: situation.now)
        (builder.health, builder.processes) = (situation.health, situation.processes)
        builder.judgement = situation.health.map(HealthInspector(thresholds: InspectionThresholds()).inspect)
        change(&builder)
        builder.update(&cluster)
        return cluster.status
    }

    @Test("Without a quorum, Ready counts the members that have their data", arguments: [Verdict.quorumLost, .unknown])
    func lostData(verdict: Verdict) {
        let status = Self.observed(ClusterPlanTests.situation()) { builder in
            builder.judgement?.verdict = verdict
            for name in ["m-0", "m-1"] {
                builder.processes[name] = ProcessView(
                    phase: .failed, newRestarts: 0, message: "A long text. With a path.", trouble: .dataLost)
            }
        }
        #expect(status.conditions[.ready]?.message == "no quorum: 1 of 3 members has its data")
        #expect(status.membersWithData == 1 && status.phase == .quorumLost)
    }

    @Test("A member that does not answer keeps its figures with their time, until it answers")
    func oldFigures() {
        var situation = ClusterPlanTests.situation()
        let (first, answer) = (Self.observed(situation), situation.health?.members[1].status ?? .notAsked)
        situation.status = first
        situation.health?.members[1].status = .failed(EvidenceFailure(.timeout, "no answer"))
        for _ in 1...2 {
            let next = (situation.status.observedTime ?? situation.now) + .seconds(10)
            situation.health?.takenAt = next
            situation.status = Self.observed(situation)
            #expect(situation.status.members.map(\.figuresTime) == [nil, first.observedTime, nil])
        }
        situation.health?.members[1].status = answer
        #expect(Self.observed(situation).members[1].figuresTime == nil)
    }

    @Test(
        "Consistent is True only by a recent comparison of the members that serve now",
        arguments: [
            ("same", Verdict.consistent, ConditionStatus.true), ("cluster", .consistent, .unknown),
            ("members", .consistent, .unknown), ("serving", .consistent, .unknown), ("old", .consistent, .unknown),
            ("unobserved", .consistent, .unknown), ("members", .diverged, .false), ("old", .diverged, .false),
        ])
    func consistent(change: String, verdict: Verdict, expected: ConditionStatus) throws {
        let situation = ClusterPlanTests.situation()
        var (inspection, subject) = (EtcdInspection(), try #require(situation.health).subject)
        if change == "cluster" { subject.clusterID = "abc" }
        if change == "members" { subject.members[0] = "abc" }
        if change == "serving" { subject.serving.removeLast() }
        (inspection.spec.type, inspection.status.verdict, inspection.status.subject) = (.consistency, verdict, subject)
        inspection.status.lastRunTime = situation.now - .seconds(change == "old" ? 7200 : 5)
        let status = Self.observed(situation) { builder in
            builder.inspections = [inspection]
            if change == "unobserved" { (builder.health, builder.judgement) = (nil, nil) }
        }
        #expect(status.conditions[.consistent]?.status == expected)
    }

    @Test("A cluster gets no costly call while one of its members is slow")
    func slowMember() throws {
        let situation = ClusterPlanTests.situation()
        var cluster = EtcdCluster()
        cluster.status = situation.status
        cluster.status.phase = .running
        for (read, objection) in [(Duration.seconds(2), "m-1 is slow"), (.milliseconds(2), nil)] {
            var health = try #require(situation.health)
            health.members[1].linearizableRead = .answered(read)
            var builder = ClusterStatusBuilder(now: situation.now)
            builder.health = health
            builder.judgement = HealthInspector(thresholds: InspectionThresholds()).inspect(health)
            builder.update(&cluster)
            #expect(HoldRule(of: cluster).objection(to: .snapshot) == objection)
        }
    }

    @Test("That a member has served is noted for its present process only")
    func servingTime() {
        var situation = ClusterPlanTests.situation()
        var cluster = EtcdCluster()
        cluster.status = situation.status
        func servingTime(pid: Int64, startedAgo age: Int) -> Timestamp? {
            var builder = ClusterStatusBuilder(now: situation.now)
            (builder.health, builder.processes) = (situation.health, situation.processes)
            builder.processes["m-2"]?.pid = pid
            builder.processes["m-2"]?.startTime = situation.now - .seconds(age)
            builder.update(&cluster)
            return cluster.status.members[2].servingTime
        }
        #expect(servingTime(pid: 5, startedAgo: -1) == nil)
        #expect(servingTime(pid: 5, startedAgo: 2) == situation.now)
        ClusterPlanTests.observe("m-2", in: &situation, serving: false)
        #expect(servingTime(pid: 5, startedAgo: 2) == situation.now)
        #expect(servingTime(pid: 6, startedAgo: 1) == nil)
    }

    @Test(
        "A joining member that is down counts as missing from its promotion on",
        arguments: [
            (true, 3, ClusterPhase.running), (false, 3, .degraded),
            // The member list is unknown, or still has a former member with this name.
            (false, nil, .running), (false, 8, .running),
        ] as [(Bool, MemberID?, ClusterPhase)])
    func joiningMember(isLearner: Bool, listedID: MemberID?, phase: ClusterPhase) throws {
        let situation = ClusterPlanTests.situation {
            ClusterPlanTests.observe("m-2", in: &$0, serving: false)
            $0.status.members[2].joiningFor = .repair
        }
        var health = try #require(situation.health)
        (health.members[2].isLearner, health.members[2].id) = (isLearner, listedID)
        var cluster = EtcdCluster()
        cluster.status = situation.status
        (cluster.status.phase, cluster.status.clusterID) = (.running, "9")
        var builder = ClusterStatusBuilder(now: situation.now)
        (builder.health, builder.processes) = (health, situation.processes)
        builder.judgement = HealthInspector(thresholds: InspectionThresholds(), cluster: cluster).inspect(health)
        builder.update(&cluster)
        #expect(cluster.status.phase == phase)
        #expect(cluster.status.conditions[.ready]?.status == (phase == .running ? .true : .false))
        // The report, the columns and the metrics count these, and only these are repaired.
        #expect(cluster.status.members.count(where: \.isVoter) == (phase == .running ? 2 : 3))
    }

    @Test("A member that hangs soon after its start is restarted only if it has served", arguments: [true, false])
    func hangAfterStart(hasServed: Bool) {
        let situation = ClusterPlanTests.situation {
            ClusterPlanTests.observe("m-2", in: &$0, serving: false)
            $0.processes["m-2"]?.startTime = $0.now - .seconds(70)
            $0.status.members[2].servingTime = hasServed ? $0.now - .seconds(68) : nil
            $0.status.members[2].unhealthyTime = $0.now - .seconds(60)
        }
        var restarted: String?
        if case .act(let action) = ClusterPlan(situation: situation).next(), action.type == .restart {
            restarted = action.member
        }
        #expect(restarted == (hasServed ? "m-2" : nil))
    }

    @Test("A member of another cluster is shown as such and does not count")
    func foreignMember() {
        func member(_ name: String, cluster: ClusterID, revision: Int64) -> MemberHealth {
            var member = MemberHealth(name: name, id: 1, endpoint: "http://127.0.0.1:1", isLearner: false)
            let sample = StatusSample(
                clusterID: cluster, memberID: 1, version: "3.4.23", leader: 1, raftTerm: 1, raftIndex: 1,
                raftAppliedIndex: 1, revision: revision, dbSize: 1, dbSizeInUse: 1, isLearner: false)
            member.status = .answered(Timed(sample, .zero))
            member.linearizableRead = .answered(.zero)
            return member
        }
        var cluster = EtcdCluster()
        cluster.status.clusterID = "7"
        var builder = ClusterStatusBuilder(now: Timestamp(secondsSinceEpoch: 0))
        let observation = HealthObservation(
            takenAt: builder.now,
            members: [member("a", cluster: 7, revision: 5), member("b", cluster: 8, revision: 900)],
            expectedClusterID: 7)
        builder.health = observation
        builder.judgement = HealthInspector(thresholds: InspectionThresholds()).inspect(observation)
        builder.update(&cluster)
        #expect(cluster.status.readyMembers == 1)
        #expect(cluster.status.revision == 5)
        #expect(cluster.status.phase == .degraded)
        #expect(cluster.status.members.last?.phase == .unhealthy)
        #expect(cluster.status.members.last?.message == "belongs to cluster 8")
        #expect(cluster.status.members.last?.foreignClusterID == "8")
    }

    @Test(
        "A restored cluster is being created until its members have had time to start", arguments: [5, 61] as [Int64])
    func restored(age: Int64) {
        let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
        var cluster = EtcdCluster()
        cluster.spec.provider = .local
        cluster.status.clusterID = "7"
        cluster.status.phase = .creating
        var member = MemberStatus()
        member.name = "orders-0"
        cluster.status.members = [member]
        var health = MemberHealth(name: "orders-0", id: 1, endpoint: "http://127.0.0.1:1", isLearner: false)
        health.connection = .failed(EvidenceFailure(.unreachable, "nothing listens there"))
        var builder = ClusterStatusBuilder(now: now)
        var process = ProcessView(newRestarts: 0, message: "")
        process.pid = 1
        process.startTime = now - .seconds(age)
        builder.processes = ["orders-0": process]
        let observation = HealthObservation(takenAt: now, members: [health], expectedClusterID: 7)
        builder.health = observation
        builder.judgement = HealthInspector(thresholds: InspectionThresholds()).inspect(observation)
        builder.update(&cluster)
        #expect(cluster.status.phase == (age < 60 ? .creating : .unknown))
        #expect(cluster.status.conditions[.ready]?.reason == (age < 60 ? "Creating" : "NotObserved"))
    }
}
