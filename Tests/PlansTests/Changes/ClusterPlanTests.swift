import Inspectors
import Model
import Testing

@testable import Plans

/// The plan of a cluster's changes, as a table of situations.
struct ClusterPlanTests {
    // MARK: Situations

    /// A healthy cluster of three members of which the first one leads, and whose settings match the spec.
    static func situation(_ change: (inout ClusterSituation) -> Void = { _ in }) -> ClusterSituation {
        var spec = EtcdClusterSpec()
        (spec.version, spec.size) = ("3.4.23", 3)
        var situation = ClusterSituation(
            spec: spec, generation: 1, status: EtcdClusterStatus(), health: nil,
            installed: HostVersions(byHost: ["local": ["3.4.23", "3.5.30"]]),
            now: Timestamp(secondsSinceEpoch: 1_000_000))
        for number in 0..<3 { add(number, to: &situation) }
        change(&situation)
        return situation
    }

    static func add(_ number: Int, to situation: inout ClusterSituation) {
        var member = MemberStatus()
        (member.name, member.id) = ("m-\(number)", String(number + 1, radix: 16))
        (member.endpoint, member.peerURL) = ("http://127.0.0.1:\(number)", "http://127.0.0.1:1\(number)")
        (member.phase, member.role) = (.running, number == 0 ? .leader : .follower)
        member.settings = MemberSettings(of: situation.spec)
        situation.status.members.append(member)
        situation.processes[member.name] = ProcessView(pid: 1, newRestarts: 0, message: "")
        observe(member.name, in: &situation)
    }

    /// Adds or replaces the observation of a member.
    static func observe(
        _ name: String, in situation: inout ClusterSituation, serving: Bool = true, learner: Bool = false,
        revision: Int64 = 100, size: Int64 = 10, used: Int64? = nil, alarms: [RaisedAlarm] = []
    ) {
        let id = MemberID((name.split(separator: "-").last.flatMap { UInt64($0) } ?? 0) + 1)
        var member = MemberHealth(
            name: name, id: id, endpoint: "http://127.0.0.1:\(id.rawValue - 1)", isLearner: learner)
        if serving {
            if learner {
                member.serializableRead = .answered(.milliseconds(1))
            } else {
                member.linearizableRead = .answered(.milliseconds(1))
            }
            let sample = StatusSample(
                clusterID: 9, memberID: id, version: "3.4.23", leader: 1, raftTerm: 1, raftIndex: UInt64(revision),
                raftAppliedIndex: UInt64(revision), revision: revision, dbSize: size, dbSizeInUse: used ?? size,
                isLearner: learner, alarms: alarms)
            member.status = .answered(Timed(sample, .milliseconds(1)))
        }
        var health = situation.health ?? HealthObservation(takenAt: situation.now, members: [])
        health.members.removeAll { $0.name == name }
        health.members.append(member)
        situation.health = health
    }

    private static func decision(_ change: (inout ClusterSituation) -> Void) -> ClusterPlan.Decision {
        ClusterPlan(situation: situation(change)).next()
    }

    /// The type, the member and the cause of a change; nil for every other decision.
    private static func action(_ change: (inout ClusterSituation) -> Void) -> String? {
        guard case .act(let action) = decision(change) else { return nil }
        return "\(action.type.rawValue) \(action.member) \(action.cause.rawValue)"
    }

    // MARK: Size

    @Test("A cluster that matches its spec is left unchanged")
    func nothing() {
        #expect(Self.decision { _ in } == .done)
    }

    @Test("Nothing happens without an observation, without quorum, or while a migration has frozen the cluster")
    func holds() {
        func reason(_ change: (inout ClusterSituation) -> Void) -> String? {
            guard case .wait(let reason, _) = Self.decision(change) else { return nil }
            return reason
        }
        #expect(reason { ($0.health, $0.spec.size) = (nil, 5) } == "NotObserved")
        #expect(
            reason { situation in
                situation.spec.size = 5
                for number in 0..<3 { Self.observe("m-\(number)", in: &situation, serving: false) }
            } == "NoQuorum")
        let freeze = RaisedAlarm(kind: .corrupt, memberID: RaisedAlarm.freezeTag(of: "u"))
        #expect(
            reason {
                $0.spec.size = 5
                Self.observe("m-1", in: &$0, alarms: [freeze])
            } == "Frozen")
    }

    @Test("A new member is planned, joins as a learner, copies the data, and gets a vote")
    func grows() {
        guard case .extend = Self.decision({ $0.spec.size = 5 }) else {
            Issue.record("the cluster is not extended")
            return
        }
        func joining(_ id: String, _ change: (inout ClusterSituation) -> Void = { _ in }) -> ClusterPlan.Decision {
            Self.decision { situation in
                situation.spec.size = 5
                Self.add(3, to: &situation)
                situation.status.members[3].joiningFor = .size
                situation.status.members[3].id = id
                situation.health?.members.removeLast()
                change(&situation)
            }
        }
        guard case .act(let join) = joining(""), join.type == .join, join.member == "m-3" else {
            Issue.record("the planned member does not join")
            return
        }
        guard case .wait("Joining", _) = joining("4") else {
            Issue.record("a member that is not listed yet is not waited for")
            return
        }
        guard
            case .wait("CatchingUp", _) = joining(
                "4",
                { situation in
                    Self.observe("m-0", in: &situation, revision: 50_000)
                    Self.observe("m-3", in: &situation, learner: true, revision: 48_000)
                })
        else {
            Issue.record("a learner that lacks 2,000 revisions is promoted")
            return
        }
        guard case .act(let promotion) = joining("4", { Self.observe("m-3", in: &$0, learner: true) }),
            promotion.type == .promote, promotion.memberID == "4"
        else {
            Issue.record("a learner with the data is not promoted")
            return
        }
    }

    @Test(
        "The member with the highest number leaves, a leader hands over first, and a dead member leaves before others")
    func shrinks() {
        #expect(Self.action { $0.spec.size = 1 } == "Remove m-2 Size")
        func silent(for duration: Duration, _ change: (inout ClusterSituation) -> Void = { _ in })
            -> ClusterPlan.Decision
        {
            Self.decision { situation in
                situation.spec.size = 1
                Self.observe("m-1", in: &situation, serving: false)
                situation.status.members[1].unhealthyTime = situation.now - duration
                change(&situation)
            }
        }
        guard case .wait("MemberStarting", _) = silent(for: .seconds(59)),
            case .act(let hanging) = silent(for: .seconds(60)),
            case .act(let ended) = silent(for: .zero, { $0.processes["m-1"]?.pid = nil })
        else {
            Issue.record("a member leaves because it has just been restarted")
            return
        }
        #expect([hanging, ended].allSatisfy { $0.type == .remove && $0.member == "m-1" && $0.cause == .size })
        #expect(
            Self.action { situation in
                situation.spec.size = 1
                for index in 0..<3 {
                    guard case .answered(var timed)? = situation.health?.members[index].status else { continue }
                    timed = Timed(Self.led(by: 3, timed.answer), .milliseconds(1))
                    situation.health?.members[index].status = .answered(timed)
                }
            } == "MoveLeader m-2 Size")
        #expect(
            Self.action { situation in
                situation.spec.size = 1
                situation.health?.members.removeLast()
                situation.health?.removedMembers = ["m-2"]
            } == "Retire m-2 Size")
    }

    private static func led(by leader: MemberID, _ sample: StatusSample) -> StatusSample {
        var sample = sample
        sample.leader = leader
        return sample
    }

    // MARK: Settings

    @Test("Members get new settings one after the other, the leader last, and only while all serve")
    func settings() {
        func next(_ change: (inout ClusterSituation) -> Void) -> ClusterPlan.Decision {
            Self.decision { situation in
                situation.spec.storage.quota = .gibibytes(4)
                change(&situation)
            }
        }
        var wanted = EtcdClusterSpec()
        wanted.version = "3.4.23"
        wanted.storage.quota = .gibibytes(4)
        let new = MemberSettings(of: wanted)
        #expect(next { _ in } == .configure("m-1", new, for: .settings))
        #expect(next { $0.status.members[1].settings = new } == .configure("m-2", new, for: .settings))
        #expect(
            next {
                for index in 1..<3 { $0.status.members[index].settings = new }
            } == .configure("m-0", new, for: .settings))
        guard case .wait("MembersMissing", _) = next({ Self.observe("m-2", in: &$0, serving: false) }) else {
            Issue.record("settings change while a member is down")
            return
        }
        guard
            case .stop("SettingsRefused", _) = next({
                $0.status.rollout = ClusterRolloutStatus()
                $0.status.rollout?.generation = 1
                $0.status.rollout?.stopReason = "SettingsRefused"
            })
        else {
            Issue.record("a change that failed is repeated for the same generation")
            return
        }
    }

    @Test("A member is restarted with its settings, and gets the former ones back if it does not serve with them")
    func restarts() {
        func changed(_ change: (inout ClusterSituation) -> Void) -> ClusterPlan.Decision {
            Self.decision { situation in
                situation.status.members[1].formerSettings = situation.status.members[1].settings
                situation.status.members[1].settings?.args = ["heartbeat-interval": "200"]
                change(&situation)
            }
        }
        guard case .act(let restart) = changed({ $0.processes["m-1"]?.isOutdated = true }) else {
            Issue.record("a member with new settings is not restarted")
            return
        }
        #expect(restart.type == .restart && restart.member == "m-1" && restart.cause == .settings)
        #expect(changed { _ in } == .accept("m-1"))
        let refused = changed {
            $0.processes["m-1"] = ProcessView(
                phase: .failed, newRestarts: 0, message: "rejected an argument", trouble: .settingsRefused)
            Self.observe("m-1", in: &$0, serving: false)
        }
        #expect(refused == .revert("m-1", reason: "SettingsRefused", "rejected an argument"))
        func late(after duration: Duration) -> ClusterPlan.Decision {
            changed {
                $0.status.rollout = ClusterRolloutStatus()
                let now = $0.now
                $0.status.rollout?.memberTime = now - duration
                Self.observe("m-1", in: &$0, serving: false)
            }
        }
        guard case .wait("Configuring", _) = late(after: .seconds(30)),
            case .revert("m-1", "MemberDoesNotServe", _) = late(after: .seconds(100))
        else {
            Issue.record("a member that does not serve with its new settings keeps them")
            return
        }
    }

    // MARK: Repair and space

    @Test("A member that lost its data, is damaged, or differs is removed; its place is filled again")
    func repairs() {
        func troubled(_ trouble: MemberTrouble) -> (inout ClusterSituation) -> Void {
            {
                $0.processes["m-2"] = ProcessView(
                    phase: .failed, newRestarts: 0, message: "", trouble: trouble)
                Self.observe("m-2", in: &$0, serving: false)
            }
        }
        #expect(Self.action(troubled(.dataLost)) == "Remove m-2 Repair")
        #expect(Self.action(troubled(.dataDamaged)) == "Remove m-2 Repair")
        #expect(Self.action(troubled(.crashing(8))) == "Remove m-2 Repair")
        #expect(Self.action(troubled(.crashing(7))) == nil)
        #expect(Self.action(troubled(.environment)) == nil)
        #expect(Self.action { $0.outvoted = ["m-1"] } == "Remove m-1 Repair")
        guard
            case .stop("RepairIsManual", _) = Self.decision({
                $0.spec.repair = .manual
                $0.outvoted = ["m-1"]
            })
        else {
            Issue.record("a member is replaced although spec.repair is Manual")
            return
        }
        #expect(
            Self.action {
                $0.health?.members.removeLast()
                $0.health?.removedMembers = ["m-2"]
            } == "Retire m-2 Repair")
    }

    @Test("A process that runs but does not serve is restarted after a minute")
    func hangs() {
        func hanging(for duration: Duration) -> String? {
            Self.action {
                Self.observe("m-2", in: &$0, serving: false)
                $0.status.members[2].unhealthyTime = $0.now - duration
            }
        }
        #expect(hanging(for: .seconds(59)) == nil)
        #expect(hanging(for: .seconds(60)) == "Restart m-2 Repair")
    }

    @Test("The alarm NOSPACE is disarmed once every database has room; freezes of migrations stay")
    func space() {
        let full = RaisedAlarm(kind: .noSpace, memberID: 2)
        #expect(Self.action { Self.observe("m-1", in: &$0, alarms: [full]) } == "Disarm m-1 Space")
    }

    // MARK: The guard

    @Test("A member is stopped or removed only if the others have a quorum")
    func quorum() {
        func voters(_ serving: Bool...) -> [QuorumGuard.Voter] {
            serving.enumerated().map {
                QuorumGuard.Voter(id: MemberID(UInt64($0.offset)), name: "m-\($0.offset)", isServing: $0.element)
            }
        }
        func allows(_ check: () throws(ChangeRefusal) -> Void) -> Bool {
            do throws(ChangeRefusal) {
                try check()
                return true
            } catch {
                return false
            }
        }
        let stops: [(voters: [QuorumGuard.Voter], isAllowed: Bool)] = [
            (voters(true), true), (voters(true, true), false), (voters(true, true, true), true),
            (voters(true, true, false), false), (voters(false, true, true), true),
            (voters(true, true, true, false, false), false), (voters(true, true, true, true, false), true),
        ]
        for (voters, isAllowed) in stops {
            #expect(allows { () throws(ChangeRefusal) in try QuorumGuard.checkStop(of: 0, among: voters) } == isAllowed)
        }
        let removals: [(voters: [QuorumGuard.Voter], isAllowed: Bool)] = [
            (voters(true), false), (voters(true, true), true), (voters(true, false), false),
            (voters(true, true, false), false), (voters(false, true, true), true),
            (voters(false, true, true, false, true), true), (voters(true, true, false, false, true), false),
        ]
        for (voters, isAllowed) in removals {
            #expect(
                allows { () throws(ChangeRefusal) in try QuorumGuard.checkRemoval(of: 0, among: voters) } == isAllowed)
        }
    }

    @Test("A fourth voter beside size 3 does not match the spec")
    func fourthVoter() throws {
        let situation = Self.situation { Self.observe("guest-7", in: &$0) }
        guard case .stop("UnplannedMembers", let message) = ClusterPlan(situation: situation).next() else {
            Issue.record("the plan says \(ClusterPlan(situation: situation).next())")
            return
        }
        #expect(message.contains("4 members vote") && message.contains("guest-7"))
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        (cluster.spec, cluster.status) = (situation.spec, situation.status)
        let inspector = HealthInspector(thresholds: InspectionThresholds(), cluster: cluster)
        let findings = inspector.inspect(try #require(situation.health)).findings
        #expect(findings.map(\.code) == [.unplannedMembers])
        #expect(findings.first?.remedy.contains("`lodestone remove-member orders guest-7`") ?? false)
    }
}
