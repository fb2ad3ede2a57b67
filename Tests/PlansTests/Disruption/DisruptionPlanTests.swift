import Model
import Testing

@testable import Plans

/// Which work needs a turn in the budget of disruption, and what a cluster does without one.
struct DisruptionPlanTests {
    typealias Change = (inout ClusterSituation) -> Void

    /// The plan for members on the machines `a`, `b` and `c` with the free machine `d`; each is a zone of its own.
    private static func plan(_ changes: Change...) -> DisruptionPlan {
        let situation = ClusterPlanTests.situation { situation in
            let machines = ["a", "b", "c", "d"].map { name in
                var machine = HostView(name: name, isOwn: true, address: "127.0.0.1")
                (machine.versions, machine.zone) = (["3.4.23"], name.uppercased())
                return machine
            }
            situation.placement = Placement(hosts: machines, version: "3.4.23")
            for index in 0..<3 { situation.status.members[index].host = machines[index].name }
            for change in changes { change(&situation) }
        }
        return DisruptionPlan(situation: situation, decision: ClusterPlan(situation: situation).next())
    }

    private static func need(_ plan: DisruptionPlan) -> String {
        plan.need.map { ([$0.member, $0.cause.rawValue] + $0.hosts + $0.zones).joined(separator: " ") } ?? "none"
    }

    private static func meanwhile(_ plan: DisruptionPlan) throws -> String {
        switch plan.meanwhile(try #require(plan.need)) {
        case .act(let action): "\(action.type.rawValue) \(action.cause.rawValue)"
        case .hold(let reason, _): reason
        case .configure: "configure"
        case .extend: "extend"
        case let other: "\(other)"
        }
    }

    private static func flag(_ situation: inout ClusterSituation) { situation.spec.args["snapshot-count"] = "9" }
    private static func drain(_ situation: inout ClusterSituation) { situation.placement?.hosts[2].isDrained = true }
    private static func quota(_ situation: inout ClusterSituation) { situation.spec.storage.quota = .gibibytes(4) }

    private static func hollow(_ situation: inout ClusterSituation) {
        situation.spec.maintenance = ClusterMaintenance()
        situation.spec.maintenance?.defragmentation = DefragmentationRule()
        ClusterPlanTests.observe("m-2", in: &situation, size: 1 << 29, used: 10)
    }

    private static func nearlyFull(_ situation: inout ClusterSituation) {
        ClusterPlanTests.observe("m-2", in: &situation, size: 3 << 29)
    }

    /// `m-1` has the flag of the spec in its stored settings, and still runs without it.
    private static func configured(_ situation: inout ClusterSituation) {
        flag(&situation)
        situation.status.members[1].formerSettings = situation.status.members[1].settings
        situation.status.members[1].settings = MemberSettings(of: situation.spec)
        situation.processes["m-1"]?.isOutdated = true
    }

    @Test("New settings, versions, moves and maintenance need a turn on the hosts that they concern")
    func needs() {
        #expect(Self.need(Self.plan(Self.flag)) == "m-1 Settings b B")
        #expect(Self.need(Self.plan(Self.quota)) == "m-1 Settings b B")
        #expect(Self.need(Self.plan(Self.configured)) == "m-1 Settings b B")
        #expect(Self.need(Self.plan({ $0.spec.version = "3.5.30" })) == "m-1 Version b B")
        #expect(Self.need(Self.plan(Self.drain)) == "m-2 Placement c d C D")
        #expect(Self.need(Self.plan(Self.hollow)) == "m-2 Maintenance c C")
        #expect(Self.need(Self.plan(Self.hollow, { $0.spec.provider = .imported })) == "m-2 Maintenance")
    }

    @Test("Urgent growth, another size, a requested restart and a member that is down need no turn")
    func exceptions() {
        let memory: Change = { situation in
            situation.spec.resources = ClusterResources()
            situation.spec.resources?.memory = .mebibytes(128)
            let resources = situation.spec.resources
            for index in 0..<3 { situation.status.members[index].settings?.resources = resources }
            situation.spec.resources?.memory = .mebibytes(256)
        }
        #expect(Self.need(Self.plan(memory)) == "m-1 Settings b B")
        let killed: Change = { situation in
            situation.status.memoryKills = MemoryKills()
            situation.status.memoryKills?.limit = .mebibytes(128)
        }
        let restart: Change = { situation in
            situation.status.operation = ClusterOperation()
            situation.status.operation?.type = .restart
            situation.status.operation?.members = ["m-1"]
        }
        let plans = [
            Self.plan(memory, killed), Self.plan(Self.quota, Self.nearlyFull), Self.plan({ $0.spec.size = 5 }),
            Self.plan(restart),
            Self.plan(Self.configured, { ClusterPlanTests.observe("m-1", in: &$0, serving: false) }),
        ]
        #expect(plans.map(Self.need) == plans.map { _ in "none" })
        #expect(!plans.contains { $0.decision == .done || $0.decision.isBlocked })
    }

    @Test("Work that waits for its turn delays no repair and no urgent growth, and a defragmentation not the spec")
    func waiting() throws {
        #expect(try Self.meanwhile(Self.plan(Self.flag)) == "WaitingForBudget")
        #expect(try Self.meanwhile(Self.plan(Self.flag, Self.hollow)) == "WaitingForBudget")
        #expect(try Self.meanwhile(Self.plan(Self.configured, { $0.outvoted = ["m-2"] })) == "Remove Repair")
        #expect(try Self.meanwhile(Self.plan(Self.drain, Self.quota, Self.nearlyFull)) == "configure")
        #expect(try Self.meanwhile(Self.plan(Self.configured, { $0.spec.size = 5 })) == "extend")
        #expect(try Self.meanwhile(Self.plan(Self.hollow)) == "done")
        let alarm: Change = { situation in
            let alarms = [RaisedAlarm(kind: .noSpace, memberID: 3)]
            ClusterPlanTests.observe("m-2", in: &situation, size: 1 << 31, used: 10, alarms: alarms)
        }
        #expect(try Self.meanwhile(Self.plan(Self.configured, alarm)) == "Defragment Space")
    }

    @Test("A turn lasts while its member is away or on trial, and ends when its work is held up or has failed")
    func ends() {
        func lasts(_ cause: ClusterAction.Cause, _ plan: DisruptionPlan) -> Bool {
            var cluster = EtcdCluster()
            var turn = ClusterDisruption("m-1", for: cause, hosts: ["b"], zones: ["B"], at: plan.situation.now)
            (turn.state, turn.startTime) = (.active, plan.situation.now)
            cluster.status.disruption = turn
            return DisruptionStep.review(plan, &cluster) == nil && cluster.status.disruption != nil
        }
        func down(_ index: Int, for seconds: Int) -> Change {
            { situation in
                ClusterPlanTests.observe("m-\(index)", in: &situation, serving: false)
                situation.status.members[index].unhealthyTime = situation.now - .seconds(seconds)
                situation.spec.repair = .manual
            }
        }
        let failed: Change = { situation in
            situation.status.action = ClusterAction(.restart, "m-1", id: "2", for: .settings, because: "")
            situation.status.action?.failures = 1
            let now = situation.now
            situation.status.action?.retryTime = now + .seconds(2)
        }
        #expect(lasts(.settings, Self.plan(Self.configured)))
        #expect(lasts(.settings, Self.plan(Self.configured, { $0.processes["m-1"]?.isOutdated = false })))
        #expect(lasts(.settings, Self.plan(Self.configured, down(2, for: 5))))
        #expect(lasts(.maintenance, Self.plan(down(1, for: 600))))
        #expect(!lasts(.maintenance, Self.plan(down(1, for: 900))))
        #expect(!lasts(.settings, Self.plan(Self.configured, down(2, for: 60))))
        #expect(!lasts(.settings, Self.plan(Self.configured, failed)))
        #expect(!lasts(.settings, Self.plan()))
    }

    @Test(
        "An edit during a turn puts the next member at the end of the queue, and one while it waits does not",
        arguments: [
            // The turn, the generation of the spec, and the age of the next request; nil if the turn continues.
            ("m-0", .active, 1, 60), ("m-0", .active, 2, 0), ("m-1", .active, 1, nil), ("m-1", .active, 2, 0),
            ("m-1", .waiting, 2, 60),
        ] as [(String, ClusterDisruption.State, Int64, Int?)])
    func edits(member: String, state: ClusterDisruption.State, generation: Int64, age: Int?) {
        func asked(_ work: @escaping Change) -> Duration? {
            let plan = Self.plan(
                work,
                { situation in
                    let time = situation.now - .seconds(60)
                    var turn = ClusterDisruption(member, for: .settings, hosts: ["b"], zones: ["B"], at: time)
                    (turn.state, turn.generation) = (state, 1)
                    (situation.status.disruption, situation.generation) = (turn, generation)
                })
            var cluster = EtcdCluster()
            cluster.status = plan.situation.status
            return DisruptionStep.review(plan, &cluster)?.requestTime.map { plan.situation.now.wholeSeconds - $0 }
        }
        #expect(asked(Self.flag) == age.map { .seconds($0) })
        // A member that has its new settings is restarted in the same turn.
        if member == "m-1", state == .active { #expect(asked(Self.configured) == nil) }
    }

    @Test("A paused cluster gives its turn back when a restart that has begun has had its time")
    func pause() {
        let start = Timestamp(secondsSinceEpoch: 1_000_000)
        var cluster = EtcdCluster()
        (cluster.spec.provider, cluster.spec.paused, cluster.status.clusterID) = (.local, true, "9")
        cluster.status.action = ClusterAction(.restart, "m-1", id: "2", for: .settings, because: "")
        cluster.status.action?.startTime = start
        cluster.status.disruption = ClusterDisruption("m-1", for: .settings, hosts: ["b"], at: start)
        let kept = [1, 180].map { seconds in
            var change = ChangeStep(cluster, at: start + .seconds(seconds))
            _ = change.prepare([])
            return change.step.record.status.disruption != nil
        }
        #expect(kept == [true, false])
    }

    @Test("A change that is stored already is made only after its new turn is stored too")
    func storedFirst() throws {
        let plan = Self.plan(Self.configured)
        var answer = try #require(plan.need)
        answer.state = .active
        var step = Step<EtcdCluster, ChangeEffect>(EtcdCluster())
        #expect(DisruptionStep.take(answer, for: plan, &step) == plan.decision)
        step.record.status.action = ClusterAction(.restart, "m-1", id: "2", for: .settings, because: "")
        #expect(DisruptionStep.take(answer, for: plan, &step) == nil)
    }
}
