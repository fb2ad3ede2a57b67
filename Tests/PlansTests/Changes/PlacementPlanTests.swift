import Model
import Testing

@testable import Plans

/// How a cluster follows its machines, as a table of situations.
struct PlacementPlanTests {
    /// A healthy cluster whose members run on `local`, `b` and `c`, with the free machine `d`.
    private static func decision(_ change: (inout ClusterSituation) -> Void) -> ClusterPlan.Decision {
        ClusterPlan(
            situation: ClusterPlanTests.situation { situation in
                var machines = ["local", "b", "c", "d"].map { HostView(name: $0, address: "127.0.0.1") }
                machines[0].isOwn = true
                for index in machines.indices { machines[index].versions = ["3.4.23"] }
                situation.placement = Placement(hosts: machines, version: "3.4.23")
                situation.spec.tls = ClusterTLS()
                situation.status.tls = ClusterTLSStatus()
                situation.status.tls?.trust = "own-1"
                for (index, host) in ["local", "b", "c"].enumerated() {
                    situation.status.members[index].host = host
                    situation.status.members[index].endpoint = "https://127.0.0.1:\(index)"
                    situation.status.members[index].peerURL = "https://127.0.0.1:1\(index)"
                    situation.status.members[index].settings?.tls = .required
                    situation.status.members[index].settings?.trust = "own-1"
                }
                change(&situation)
            }
        ).next()
    }

    private static func action(_ change: (inout ClusterSituation) -> Void) -> String? {
        guard case .act(let action) = decision(change) else { return nil }
        return "\(action.type.rawValue) \(action.member) \(action.cause.rawValue)"
    }

    private static func silence(_ index: Int, for time: Duration, in situation: inout ClusterSituation) {
        let now = situation.now
        situation.placement?.hosts[index].silentSince = now - time
        let name = "m-\(index)"
        situation.processes[name] = ProcessView(newRestarts: 0, message: "", isUnknown: true)
        ClusterPlanTests.observe(name, in: &situation, serving: false)
    }

    @Test("A cluster that is spread over its machines is left unchanged")
    func nothing() { #expect(Self.decision { _ in } == .done) }

    @Test("A drained machine loses its member after another one has joined elsewhere")
    func drain() {
        guard case .extend(let reason) = Self.decision({ $0.placement?.hosts[1].isDrained = true }) else {
            Issue.record("no member is added")
            return
        }
        #expect(reason.contains("m-1 moves to machine d"))
        let surplus = Self.action { situation in
            situation.placement?.hosts[1].isDrained = true
            ClusterPlanTests.add(3, to: &situation)
            situation.status.members[3].host = "d"
        }
        #expect(surplus == "Remove m-1 Size")
        let down = Self.decision { situation in
            situation.placement?.hosts[1].isDrained = true
            ClusterPlanTests.observe("m-2", in: &situation, serving: false)
        }
        if case .extend = down { Issue.record("a member moves while another one is down") }
    }

    @Test("A cluster without TLS gets it before a member runs on another machine")
    func encryption() {
        func plain(_ change: (inout ClusterSituation) -> Void) -> ClusterPlan.Decision {
            Self.decision { situation in
                for index in 0..<3 {
                    situation.status.members[index].host = "local"
                    situation.status.members[index].endpoint = "http://127.0.0.1:\(index)"
                    situation.status.members[index].peerURL = "http://127.0.0.1:1\(index)"
                    situation.status.members[index].settings?.tls = .off
                    situation.status.members[index].settings?.trust = ""
                }
                situation.placement?.hosts[0].isDrained = true
                change(&situation)
            }
        }
        guard case .requireTLS = plain({ $0.spec.tls = nil }) else {
            Issue.record("a member would connect to other machines without TLS")
            return
        }
        guard case .configure(_, let settings, for: .certificates) = plain({ _ in }) else {
            Issue.record("the members do not change to TLS")
            return
        }
        #expect(settings.tls == .optional)
    }

    @Test("A member on a machine that is gone is replaced after the time of the spec, but not if it serves")
    func gone() {
        #expect(Self.action { Self.silence(2, for: .seconds(299), in: &$0) } == nil)
        #expect(Self.action { Self.silence(2, for: .seconds(300), in: &$0) } == "Remove m-2 Placement")
        #expect(
            Self.action {
                $0.spec.placement = ClusterPlacement()
                $0.spec.placement?.replaceAfter = .seconds(10)
                Self.silence(2, for: .seconds(10), in: &$0)
            } == "Remove m-2 Placement")
        #expect(
            Self.action {
                Self.silence(2, for: .seconds(900), in: &$0)
                ClusterPlanTests.observe("m-2", in: &$0)
            } == nil, "only the agent is silent")
        #expect(
            Self.action {
                Self.silence(2, for: .seconds(300), in: &$0)
                $0.health?.members.removeLast()
                $0.health?.removedMembers = ["m-2"]
            } == "Retire m-2 Placement")
        func stop(_ change: (inout ClusterSituation) -> Void) -> String? {
            guard case .stop(let reason, _) = Self.decision(change) else { return nil }
            return reason
        }
        #expect(
            stop {
                $0.spec.repair = .manual
                Self.silence(2, for: .seconds(300), in: &$0)
            } == "RepairIsManual")
        // A smaller size is carried out, and settings that etcd rejects are undone.
        #expect(
            Self.action {
                ($0.spec.repair, $0.spec.size) = (.manual, 1)
                Self.silence(2, for: .seconds(300), in: &$0)
            } == "Remove m-2 Size")
        let refused = Self.decision {
            $0.spec.repair = .manual
            Self.silence(2, for: .seconds(300), in: &$0)
            $0.status.members[1].formerSettings = $0.status.members[1].settings
            $0.processes["m-1"] = ProcessView(
                phase: .failed, newRestarts: 0, message: "", trouble: .settingsRefused)
            ClusterPlanTests.observe("m-1", in: &$0, serving: false)
        }
        #expect(refused == .revert("m-1", reason: "SettingsRefused", ""))
        #expect(
            stop {
                for index in [0, 1, 3] { $0.placement?.hosts[index].isCordoned = true }
                Self.silence(2, for: .seconds(300), in: &$0)
            } == "NoMachineFits")
        guard
            case .wait("NoQuorum", _) = Self.decision({ situation in
                for index in 0..<3 { Self.silence(index, for: .seconds(900), in: &situation) }
            })
        else {
            Issue.record("members are replaced without quorum")
            return
        }
    }

    @Test("While a member on a lost machine cannot be replaced, the others are cared for")
    func blocked() {
        func growing(_ change: (inout ClusterSituation) -> Void) -> String? {
            Self.action { situation in
                (situation.spec.repair, situation.spec.size) = (.manual, 5)
                ClusterPlanTests.add(3, to: &situation)
                (situation.status.members[3].host, situation.status.members[3].joiningFor) = ("d", .size)
                change(&situation)
            }
        }
        let learner = growing {
            ClusterPlanTests.observe("m-3", in: &$0, learner: true)
            Self.silence(2, for: .seconds(300), in: &$0)
        }
        #expect(learner == "Promote m-3 Size")
        // A planned member that was never added has nothing to repair.
        let planned = growing {
            $0.status.members[3].id = ""
            Self.silence(3, for: .seconds(300), in: &$0)
            $0.health?.members.removeLast()
        }
        #expect(planned == "Retire m-3 Placement")
        let early = growing {
            $0.status.members[3].id = ""
            Self.silence(3, for: .seconds(10), in: &$0)
            $0.health?.members.removeLast()
        }
        #expect(early == nil, "it would be a learner that cannot start")
        // The machine of another member is lost too, which a person must decide about.
        let lost = growing {
            Self.silence(2, for: .seconds(300), in: &$0)
            Self.silence(3, for: .seconds(300), in: &$0)
            ClusterPlanTests.observe("m-3", in: &$0, serving: false, learner: true)
        }
        #expect(lost == "Remove m-3 Placement")
        let hanging = Self.action { situation in
            situation.spec.size = 5
            for number in 3..<5 { ClusterPlanTests.add(number, to: &situation) }
            for index in [0, 1, 3] { situation.placement?.hosts[index].isCordoned = true }
            Self.silence(2, for: .seconds(300), in: &situation)
            ClusterPlanTests.observe("m-1", in: &situation, serving: false)
            situation.status.members[1].unhealthyTime = situation.now - .seconds(60)
        }
        #expect(hanging == "Restart m-1 Repair")
    }

    @Test("A full cluster gets room if its higher quota waits for a member that fits on no machine")
    func full() {
        let next = Self.action { situation in
            (situation.spec.size, situation.spec.storage.quota) = (5, .gibibytes(4))
            for index in 0..<4 { situation.placement?.hosts[index].isCordoned = true }
            for number in 0..<3 {
                ClusterPlanTests.observe(
                    "m-\(number)", in: &situation, revision: 1000, size: 2 << 30,
                    alarms: [RaisedAlarm(kind: .noSpace, memberID: 2)])
            }
        }
        #expect(next == "Compact  Space")
    }

    @Test("A cluster with one member too many keeps one whose machine is only silent")
    func surplus() {
        func crowded(_ change: (inout ClusterSituation) -> Void) -> ClusterPlan.Decision {
            Self.decision { situation in
                ClusterPlanTests.add(3, to: &situation)
                situation.status.members[3].host = "d"
                change(&situation)
            }
        }
        let decision = crowded { situation in
            let now = situation.now
            situation.placement?.hosts[1].silentSince = now
        }
        guard case .act(let removal) = decision else {
            Issue.record("no member leaves")
            return
        }
        #expect(removal.type == .remove && removal.member == "m-3")
        guard case .wait("MemberStarting", _) = crowded({ Self.silence(1, for: .seconds(10), in: &$0) }) else {
            Issue.record("a member leaves because its machine missed a call")
            return
        }
    }

    @Test("A move continues while the copy uses the disk and machines are silent, and ends if its reason is gone")
    func moving() {
        func joining(_ change: (inout ClusterSituation) -> Void) -> String? {
            Self.action { situation in
                situation.placement?.hosts[1].isDrained = true
                ClusterPlanTests.add(3, to: &situation)
                (situation.status.members[3].host, situation.status.members[3].joiningFor) = ("d", .size)
                ClusterPlanTests.observe("m-3", in: &situation, learner: true)
                change(&situation)
            }
        }
        #expect(joining { _ in } == "Promote m-3 Size")
        #expect(
            joining { situation in
                situation.placement?.dataSize = 1 << 40
                situation.placement?.hosts[3].freeDisk = 1
                let now = situation.now
                for index in [1, 3] { situation.placement?.hosts[index].silentSince = now }
            } == "Promote m-3 Size")
        #expect(joining { $0.placement?.hosts[1].isDrained = false } == "Remove m-3 Size")
        #expect(joining { $0.placement?.hosts[3].isDrained = true } == "Remove m-3 Size")
    }

    @Test("A member that cannot run on its drained machine is replaced, if another machine fits")
    func stuck() {
        func stopped(_ change: (inout ClusterSituation) -> Void) -> String? {
            Self.action { situation in
                situation.placement?.hosts[1].isDrained = true
                situation.processes["m-1"]?.pid = nil
                ClusterPlanTests.observe("m-1", in: &situation, serving: false)
                change(&situation)
            }
        }
        #expect(stopped { _ in } == "Remove m-1 Placement")
        #expect(stopped { $0.placement?.hosts[1].isDrained = false } == nil)
        #expect(stopped { $0.processes["m-1"]?.pid = 1 } == nil)
        #expect(stopped { for index in [0, 2, 3] { $0.placement?.hosts[index].isCordoned = true } } == nil)
    }

    @Test("The successor of a member gets other addresses if its machine has a new one")
    func newAddress() {
        func retired(at address: String) -> String? {
            Self.action { situation in
                situation.placement?.hosts[1].address = address
                situation.status.members[1].peerURL = "https://10.0.0.5:2380"
                situation.health?.members.removeAll { $0.name == "m-1" }
                situation.health?.removedMembers = ["m-1"]
            }
        }
        #expect(retired(at: "10.0.0.5") == "Retire m-1 Repair")
        #expect(retired(at: "10.0.0.9") == "Retire m-1 Placement")
    }
}
