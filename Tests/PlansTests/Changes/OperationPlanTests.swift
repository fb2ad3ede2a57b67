import Model
import Testing

@testable import Plans

/// The steps of the operations that users request, as a table of situations.
struct OperationPlanTests {
    private static func decision(
        _ type: ClusterOperation.Kind, _ members: [String] = [],
        _ change: (inout ClusterSituation, inout ClusterOperation) -> Void = { _, _ in }
    ) -> ClusterPlan.Decision {
        let situation = ClusterPlanTests.situation { situation in
            var operation = ClusterOperation()
            (operation.type, operation.members, operation.startTime) = (type, members, situation.now)
            change(&situation, &operation)
            situation.status.operation = operation
        }
        return ClusterPlan(situation: situation).next()
    }

    /// A decision in short.
    private static func text(_ decision: ClusterPlan.Decision) -> String {
        switch decision {
        case .act(let action):
            "\(action.type.rawValue) \(action.revision.map { "\($0)" } ?? action.member) \(action.cause.rawValue)"
        case .complete(let state, let message): "\(state.rawValue): \(message)"
        case .wait(let reason, _): "wait \(reason)"
        default: "\(decision)"
        }
    }

    @Test(
        "Members are restarted and defragmented one after the other, the leader last, and only while the others serve",
        arguments: [ClusterOperation.Kind.restart, .defragment])
    func members(type: ClusterOperation.Kind) {
        let all = ["m-0", "m-1", "m-2"]
        #expect(Self.text(Self.decision(type, all)) == "\(type.rawValue) m-1 Operation")
        #expect(Self.text(Self.decision(type, ["m-0"])) == "\(type.rawValue) m-0 Operation")
        let finished = Self.decision(type) { $1.done = all }
        #expect(finished == .complete(.succeeded, "\(type == .restart ? "restarted" : "defragmented") m-0, m-1, m-2"))
        let missing = { (name: String, age: Duration) in
            Self.text(
                Self.decision(type, all) { situation, operation in
                    operation.startTime = situation.now - age
                    ClusterPlanTests.observe(name, in: &situation, serving: false)
                })
        }
        #expect(missing("m-2", .seconds(60)) == "wait MembersMissing")
        #expect(
            missing("m-2", .seconds(1000)).hasPrefix("Failed: m-2 must serve first, which did not happen within 15m"))
        // The time counts from the last step, because many members take long in total.
        let continued = Self.decision(type, all) { situation, operation in
            operation.startTime = situation.now - .seconds(3000)
            situation.status.lastOperation = LastOperation(
                type: "Operation", state: "Processing", description: "", at: situation.now - .seconds(60))
            ClusterPlanTests.observe("m-2", in: &situation, serving: false)
        }
        #expect(Self.text(continued) == "wait MembersMissing")
        // A person has removed a member, which delays only itself.
        let removed = Self.decision(type, all) { situation, _ in
            situation.spec.repair = .manual
            situation.health?.members.removeAll { $0.name == "m-1" }
            situation.health?.removedMembers = ["m-1"]
        }
        #expect(Self.text(removed) == "\(type.rawValue) m-2 Operation")
        // The member that does not serve may itself be restarted.
        #expect(missing("m-1", .seconds(60)) == (type == .restart ? "Restart m-1 Operation" : "wait MembersMissing"))
    }

    @Test("An operation fails after three attempts with the reason of the last one")
    func attempts() {
        func after(_ failures: Int64) -> String {
            Self.text(
                Self.decision(.defragment, ["m-1"]) { situation, _ in
                    var action = ClusterAction(.defragment, "m-1", id: "2", for: .operation, because: "")
                    (action.failures, action.message) = (failures, "the disk is full")
                    situation.status.action = action
                })
        }
        #expect(after(2) == "Defragment m-1 Operation")
        #expect(after(3) == "Failed: the disk is full")
    }

    @Test("The leadership moves to the named member, or to any other one")
    func leadership() {
        #expect(Self.text(Self.decision(.moveLeader, ["m-2"])) == "MoveLeader m-0 Operation")
        #expect(Self.text(Self.decision(.moveLeader)) == "MoveLeader m-0 Operation")
        #expect(Self.decision(.moveLeader, ["m-0"]) == .complete(.succeeded, "m-0 leads"))
        #expect(Self.decision(.moveLeader) { $1.done = ["m-2"] } == .complete(.succeeded, "m-0 leads"))
        let stubborn = Self.text(Self.decision(.moveLeader, ["m-2"]) { $1.done = ["m-0", "m-0", "m-0"] })
        #expect(stubborn == "Failed: m-0 leads again after 3 attempts")
    }

    @Test("Old revisions are removed once, and alarms are disarmed unless they return")
    func space() {
        #expect(Self.text(Self.decision(.compact) { $1.revision = 40 }) == "Compact 40 Operation")
        let done = Self.decision(.compact) { ($1.revision, $1.done, $1.message) = (40, ["m"], "removed") }
        #expect(done == .complete(.succeeded, "removed"))
        #expect(Self.decision(.disarm) == .complete(.succeeded, "no member has an alarm"))
    }

    @Test("A freeze ends on request only if no migration here has made it")
    func freeze() {
        let tag = RaisedAlarm.freezeTag(of: "a")
        func next(known: Set<MemberID>?) -> ClusterPlan.Decision {
            Self.decision(.disarm) { situation, _ in
                ClusterPlanTests.observe(
                    "m-0", in: &situation, alarms: [RaisedAlarm(kind: .corrupt, memberID: tag)])
                situation.health?.knownFreezes = known
            }
        }
        #expect(Self.text(next(known: [])) == "Disarm  Operation")
        for known in [nil, [tag]] as [Set<MemberID>?] {
            #expect(next(known: known) == .wait(reason: "Frozen", "a migration has frozen the cluster"))
        }
        let unasked = ClusterPlanTests.situation { situation in
            ClusterPlanTests.observe("m-0", in: &situation, alarms: [RaisedAlarm(kind: .corrupt, memberID: tag)])
            situation.health?.knownFreezes = []
        }
        let message = "a migration that has no record here has frozen the cluster"
        #expect(ClusterPlan(situation: unasked).next() == .wait(reason: "Frozen", message))
    }

    @Test("A cluster that runs elsewhere gets its operations, and no other change")
    func imported() {
        func change(_ situation: inout ClusterSituation) {
            situation.spec.provider = .imported
            (situation.spec.size, situation.spec.version) = (5, nil)
            for index in situation.status.members.indices { situation.status.members[index].settings = nil }
        }
        #expect(ClusterPlan(situation: ClusterPlanTests.situation(change)).next() == .done)
        #expect(
            Self.text(Self.decision(.defragment, ["m-2"]) { situation, _ in change(&situation) })
                == "Defragment m-2 Operation")
    }

    // MARK: Requests

    @Test("The annotation has only what a user may request")
    func annotation() throws {
        var operation = ClusterOperation()
        (operation.id, operation.type, operation.members) = ("7", .defragment, ["m-1"])
        operation.message = "x"
        #expect(operation.request == #"{"id":"7","type":"Defragment","members":["m-1"]}"#)
        operation.message = ""
        #expect(try ClusterOperation(request: operation.request) == operation)
    }
}
