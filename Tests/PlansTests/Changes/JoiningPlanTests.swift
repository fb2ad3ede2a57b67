import Model
import Testing

@testable import Plans

/// The decisions about members that have no vote yet, and about those that are starting.
struct JoiningPlanTests {
    /// The change that is decided while a fourth member joins; nil for every other decision.
    private static func action(
        _ id: String, size: Int = 5, _ change: (inout ClusterSituation) -> Void = { _ in }
    ) -> String? {
        let situation = ClusterPlanTests.situation { situation in
            situation.spec.size = size
            ClusterPlanTests.add(3, to: &situation)
            situation.status.members[3].joiningFor = .size
            situation.status.members[3].id = id
            if id.isEmpty {
                situation.health?.members.removeLast()
            } else {
                ClusterPlanTests.observe("m-3", in: &situation, serving: false, learner: true)
            }
            change(&situation)
        }
        return describe(ClusterPlan(situation: situation).next())
    }

    private static func describe(_ decision: ClusterPlan.Decision) -> String? {
        guard case .act(let action) = decision else { return nil }
        return "\(action.type.rawValue) \(action.member) \(action.cause.rawValue)"
    }

    private static func loseData(_ situation: inout ClusterSituation) {
        situation.processes["m-1"] = ProcessView(
            phase: .failed, newRestarts: 0, message: "", trouble: .dataLost)
        ClusterPlanTests.observe("m-1", in: &situation, serving: false)
    }

    @Test("Before a member is added, the voting members are repaired, because etcd adds none while one is away")
    func repairFirst() {
        #expect(Self.action("") == "Join m-3 Size")
        #expect(Self.action("", Self.loseData) == "Remove m-1 Repair")
        // Its data could be copied to the new member.
        #expect(Self.action("") { $0.outvoted = ["m-1"] } == "Remove m-1 Repair")
        let hanging = Self.action("") { situation in
            situation.status.members[1].unhealthyTime = situation.now - .seconds(60)
            ClusterPlanTests.observe("m-1", in: &situation, serving: false)
        }
        #expect(hanging == "Restart m-1 Repair")
        #expect(Self.action("") { ClusterPlanTests.observe("m-1", in: &$0, serving: false) } == nil)
    }

    @Test("A member that waits for its restart with new settings does not block the repair of another one")
    func repairBeforeRestart() {
        let situation = ClusterPlanTests.situation { situation in
            situation.processes["m-2"]?.isOutdated = true
            Self.loseData(&situation)
        }
        #expect(Self.describe(ClusterPlan(situation: situation).next()) == "Remove m-1 Repair")
    }

    @Test("A member that reads its data after a start is neither restarted nor given its former settings")
    func slowStart() {
        /// The change for a member that started this long ago, runs and does not serve since.
        func action(after duration: Duration, hasNewSettings: Bool = false) -> ClusterPlan.Decision {
            let situation = ClusterPlanTests.situation { situation in
                let start = situation.now - duration
                situation.processes["m-1"]?.startTime = start
                situation.status.members[1].unhealthyTime = start + .seconds(2)
                ClusterPlanTests.observe("m-1", in: &situation, serving: false)
                guard hasNewSettings else { return }
                situation.health?.members[2].connection = .answered(.milliseconds(1))
                situation.status.members[1].formerSettings = situation.status.members[1].settings
                situation.status.members[1].settings?.args = ["heartbeat-interval": "200"]
                situation.status.rollout = ClusterRolloutStatus()
                situation.status.rollout?.memberTime = start
            }
            return ClusterPlan(situation: situation).next()
        }
        #expect(Self.describe(action(after: .seconds(300))) == nil)
        #expect(Self.describe(action(after: .seconds(1000))) == "Restart m-1 Repair")
        guard case .wait("Configuring", _) = action(after: .seconds(300), hasNewSettings: true),
            case .revert("m-1", "MemberDoesNotServe", _) = action(after: .seconds(1000), hasNewSettings: true)
        else {
            Issue.record("a member with a large database loses its new settings")
            return
        }
    }

    @Test("A learner that cannot start leaves, and does not block the repair of others until then")
    func silentLearner() {
        func failing(_ trouble: MemberTrouble) -> (inout ClusterSituation) -> Void {
            {
                $0.processes["m-3"] = ProcessView(
                    phase: .failed, newRestarts: 0, message: "rejected an argument", trouble: trouble)
            }
        }
        #expect(Self.action("4", failing(.settingsRefused)) == "Remove m-3 Repair")
        #expect(Self.action("4", failing(.crashing(8))) == "Remove m-3 Repair")
        #expect(Self.action("4", failing(.crashing(7))) == nil)
        #expect(Self.action("4", failing(.environment)) == nil)
        // Its machine may keep it from starting for ever, so operations are carried out.
        let requested = Self.action("4") { situation in
            failing(.environment)(&situation)
            var operation = ClusterOperation()
            (operation.type, operation.revision, operation.startTime) = (.compact, 40, situation.now)
            situation.status.operation = operation
        }
        #expect(requested?.hasPrefix("Compact") == true)
        #expect(Self.action("4") { $0.status.members[3].unhealthyTime = $0.now - .seconds(899) } == nil)
        #expect(
            Self.action("4") { $0.status.members[3].unhealthyTime = $0.now - .seconds(900) } == "Remove m-3 Repair")
        // A large database takes longer to copy.
        let copying = Self.action("4") { situation in
            ClusterPlanTests.observe("m-0", in: &situation, size: 2000 << 20)
            situation.status.members[3].unhealthyTime = situation.now - .seconds(1999)
        }
        #expect(copying == nil)
        #expect(Self.action("4", Self.loseData) == "Remove m-1 Repair")
        #expect(
            Self.action("4") { situation in
                situation.spec.repair = .manual
                failing(.settingsRefused)(&situation)
            } == nil)
    }

    @Test("A member that runs and does not answer gets an entry of the raft log, once it had time to start")
    func proposal() {
        func needsProposal(after seconds: Int64, serving: Bool = false, pid: Int64? = 1) -> Bool {
            ClusterPlanTests.situation { situation in
                situation.processes["m-1"]?.startTime = situation.now - .seconds(seconds)
                situation.processes["m-1"]?.pid = pid
                ClusterPlanTests.observe("m-1", in: &situation, serving: serving)
            }.needsProposal
        }
        #expect(needsProposal(after: 9) && !needsProposal(after: 8))
        #expect(!needsProposal(after: 9, serving: true) && !needsProposal(after: 9, pid: nil))
    }

    @Test("A new member learns of those that others added or removed, because etcd rejects a list that differs")
    func others() {
        var cluster = EtcdCluster()
        cluster.status = ClusterPlanTests.situation().status
        var list: [(id: MemberID?, peerURLs: [String])] = [
            (1, ["http://127.0.0.1:10"]), (2, ["http://127.0.0.1:99"]), (255, ["http://127.0.0.2:1"]),
            (9, ["http://127.0.0.1:12"]),
        ]
        func names() -> [String] { cluster.peers(in: list).map(\.name) }
        #expect(names() == ["m-0", "m-1", "m-2", "ff"])
        #expect(cluster.peers(in: list).last == MemberPeer(name: "ff", url: "http://127.0.0.2:1"))
        list.removeLast()
        #expect(names() == ["m-0", "m-1", "ff"])
        // It joined after the list was read.
        cluster.status.members[2].joiningFor = .size
        #expect(names() == ["m-0", "m-1", "m-2", "ff"])
        // No member has sent a list.
        list = [(nil, []), (nil, [])]
        #expect(names().isEmpty)
    }

    @Test("No member joins, gets a vote or leaves while copies of wrong data could become the majority")
    func wrongData() {
        func learner(_ change: (inout ClusterSituation) -> Void) -> String? {
            Self.action("4") { situation in
                ClusterPlanTests.observe("m-3", in: &situation, learner: true)
                change(&situation)
            }
        }
        #expect(learner { _ in } == "Promote m-3 Size")
        #expect(learner { $0.outvoted = ["m-1"] } == "Remove m-1 Repair")
        #expect(learner { $0.outvoted = ["m-3"] } == "Remove m-3 Repair")
        #expect(learner { $0.isUndecided = true } == nil)
        #expect(Self.action("") { $0.isUndecided = true } == nil)
        for size in [1, 5] {
            let situation = ClusterPlanTests.situation { ($0.spec.size, $0.isUndecided) = (size, true) }
            guard case .stop("MembersDiffer", _) = ClusterPlan(situation: situation).next() else {
                Issue.record("the size changes to \(size)")
                return
            }
        }
    }

    @Test("A learner gets its vote although an older record lists it as a voter")
    func unrecordedLearner() {
        let situation = ClusterPlanTests.situation { ClusterPlanTests.observe("m-2", in: &$0, learner: true) }
        #expect(Self.describe(ClusterPlan(situation: situation).next()) == "Promote m-2 Repair")
    }

    @Test("A voter that has not applied its promotion is not promoted again")
    func latePromotion() {
        let situation = ClusterPlanTests.situation {
            ClusterPlanTests.observe("m-2", in: &$0, learner: true, revision: 99)
        }
        #expect(Self.describe(ClusterPlan(situation: situation).next()) != "Promote m-2 Repair")
    }

    @Test("A member without a vote leaves if the spec requires fewer members again")
    func withdrawal() {
        #expect(Self.action("", size: 3) == "Retire m-3 Size")
        #expect(Self.action("4", size: 3) == "Remove m-3 Size")
        #expect(Self.action("4", size: 1) { $0.status.members[3].joiningFor = .repair } == "Remove m-3 Size")
    }

    @Test("An operation does not wait behind a promotion that fails")
    func failingPromotion() {
        func next(after stored: ClusterAction?) -> String? {
            Self.action("4") { situation in
                ClusterPlanTests.observe("m-3", in: &situation, learner: true)
                var operation = ClusterOperation()
                (operation.type, operation.state, operation.members) = (.moveLeader, .running, ["m-1"])
                (situation.status.operation, situation.status.action) = (operation, stored)
            }
        }
        var promotion = ClusterAction(.promote, "m-3", id: "4", for: .size, because: "")
        #expect(next(after: nil) == "Promote m-3 Size")
        #expect(next(after: promotion) == "Promote m-3 Size")
        (promotion.failures, promotion.message) = (3, "no answer in time")
        #expect(next(after: promotion) == "MoveLeader m-0 Operation")
        let move = ClusterAction(.moveLeader, "m-0", id: "1", for: .operation, because: "")
        #expect(next(after: move) == "MoveLeader m-0 Operation")
    }
}
