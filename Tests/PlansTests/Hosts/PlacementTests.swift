import Model
import Testing

@testable import Plans

/// Where members run, as tables of machines.
struct PlacementTests {
    /// Machines `a`, `b` and so on; the first one is the controller's own.
    private static func machines(_ zones: String..., change: (inout [HostView]) -> Void = { _ in }) -> Placement {
        var machines = zones.enumerated().map { index, zone in
            var machine = HostView(name: index == 0 ? "local" : String("abcdefgh".dropFirst(index).prefix(1)))
            (machine.isOwn, machine.zone, machine.address) = (index == 0, zone, "127.0.0.\(index + 1)")
            (machine.versions, machine.freeDisk, machine.freeTenths) = (["3.4.23"], 1 << 40, 5)
            return machine
        }
        change(&machines)
        return Placement(hosts: machines, version: "3.4.23")
    }

    private static func spread(_ count: Int, _ placement: Placement) -> [String]? {
        try? placement.spread(count).map(\.name)
    }

    private static func refusal(_ placement: Placement) -> String {
        do throws(ChangeRefusal) {
            return try placement.next(besides: []).name
        } catch {
            return error.description
        }
    }

    private static func members(_ hosts: String...) -> [MemberStatus] {
        hosts.enumerated().map { index, host in
            var member = MemberStatus()
            (member.name, member.host, member.peerURL) = ("m-\(index)", host, "https://127.0.0.1:\(index)")
            return member
        }
    }

    @Test("All members run on the only machine, whatever is known about it")
    func oneMachine() {
        let placement = Self.machines("") { $0[0].versions = [] }
        #expect(Self.spread(3, placement) == ["local", "local", "local"])
        #expect(placement.verdict(on: Self.members("", "", ""), replaceAfter: .seconds(300)) == nil)
        #expect(placement.nextMove(of: Self.members("", "", "")) == nil)
    }

    @Test("Members get machines of their own, in different zones, with the most free resources")
    func spreads() {
        #expect(Self.spread(3, Self.machines("", "", "")) == ["b", "c", "local"])
        #expect(Self.spread(3, Self.machines("x", "x", "x", "y", "z")) == ["b", "d", "e"])
        #expect(Self.spread(1, Self.machines("", "", "") { $0[2].freeTenths = 9 }) == ["c"])
        #expect(Self.spread(5, Self.machines("", "")) == ["b", "local", "b", "local", "b"])
        #expect(
            Self.spread(
                3, Self.machines("", "", "", "") { for index in 1..<4 { $0[index].address = "10.0.0.\(index)" } })
                == ["b", "c", "d"], "members on loopback addresses cannot reach the others")
        #expect(
            Self.spread(3, Self.machines("", "") { $0[1].address = "10.0.0.1" }) == ["local", "local", "local"])
    }

    @Test("The members of a new cluster do not share a machine while others may answer soon")
    func expected() {
        func machines(_ change: (inout [HostView]) -> Void = { _ in }) -> Placement {
            Self.machines("", "", "", "") { machines in
                machines[0].isTemporary = true
                for index in 2..<4 {
                    (machines[index].silentSince, machines[index].isExpected) = (Timestamp(secondsSinceEpoch: 1), true)
                    machines[index].versions = []
                }
                change(&machines)
            }
        }
        do throws(ChangeRefusal) {
            let places = try machines().spread(3)
            Issue.record("\(places.map(\.name))")
        } catch {
            #expect(error.reason == Placement.waiting && error.description.contains("c, d"), "\(error)")
        }
        #expect(Self.spread(1, machines()) == ["b"])
        #expect(
            Self.spread(
                3,
                machines {
                    $0[2].isCordoned = true; $0[3].isExpected = false
                }) == ["b", "b", "b"])
    }

    @Test("One of several controllers runs members only while they are restored")
    func sharedRecords() {
        var placement = Self.machines("", "", "", "") { $0[0].isTemporary = true }
        #expect(Self.spread(3, placement) == ["b", "c", "d"])
        #expect(placement.nextMove(of: Self.members("local", "c", "d"))?.target == "b")
        var stranded = Self.members("local.one", "c", "d")
        #expect(placement.nextMove(of: stranded) == nil, "others cannot join a member on a loopback address")
        stranded[0].peerURL = "https://10.0.0.1:2380"
        #expect(placement.nextMove(of: stranded)?.target == "b", "the controller \"one\" led during the restore")
        placement.isHomebound = true
        #expect(Self.spread(1, placement) == ["local"])
        #expect(placement.nextMove(of: Self.members("local")) == nil)
        placement.hosts[0].versions = []
        #expect(Self.spread(1, placement) == ["local"], "a new leader has not listed its versions yet")
        #expect(Self.refusal(Self.machines("") { $0[0].isTemporary = true }).contains("lodestone host"))
        var cluster = EtcdCluster()
        (cluster.status.clusterID, cluster.status.members) = ("1", Self.members("local"))
        #expect(Placement(for: cluster, on: Self.machines("").hosts).isHomebound)
        #expect(!Placement(for: cluster, on: placement.hosts).isHomebound)
    }

    @Test("A machine that must not get members gets none, and the refusal names the rule that each machine fails")
    func refuses() {
        let text = Self.refusal(
            Self.machines("", "", "", "", "", "") { machines in
                machines[0].isCordoned = true
                machines[1].isDrained = true
                machines[2].silentSince = Timestamp(secondsSinceEpoch: 1)
                machines[3].versions = ["3.5.30"]
                machines[4].freeDisk = 1
                machines[5].isCordoned = true
            }.sized(1 << 30))
        for reason in [
            "local is cordoned", "b is drained", "c does not answer", "d has no etcd 3.4.23",
            "e has 1 B of free disk space, and 2.1 GiB are needed", "f is cordoned",
        ] {
            #expect(text.contains(reason), "\(text)")
        }
        var labelled = Self.machines("", "") { $0[1].labels = ["disk": "ssd"] }
        labelled.selector = ["disk": "ssd"]
        #expect(Self.spread(2, labelled) == ["b", "b"])
        labelled.selector = ["disk": "nvme"]
        #expect(Self.refusal(labelled).contains("local does not have the label disk=nvme"))
    }

    @Test("Members leave drained machines; other moves only improve the spread")
    func moves() {
        func move(_ placement: Placement, _ hosts: String...) -> String? {
            let members = hosts.enumerated().map { index, host in
                var member = MemberStatus()
                (member.name, member.host) = ("m-\(index)", host)
                return member
            }
            return placement.nextMove(of: members).map { "\($0.member) \($0.source) \($0.target)" }
        }
        let four = Self.machines("", "", "", "")
        #expect(move(four, "local", "b", "c") == nil)
        #expect(move(four, "b", "b", "c") == "m-1 b d")
        #expect(move(Self.machines("", "", "", "") { $0[1].isDrained = true }, "local", "b", "c") == "m-1 b d")
        #expect(move(Self.machines("", "", "") { $0[1].isDrained = true }, "local", "b", "c") == "m-1 b c")
        #expect(move(Self.machines("x", "x", "y", "z"), "local", "b", "c") == "m-1 b d")
        #expect(move(Self.machines("x", "x", "x", "y"), "local", "b", "d") == nil, "the zones cannot be better")
        #expect(
            move(Self.machines("", "", "", "") { $0[1].silentSince = Timestamp(secondsSinceEpoch: 1) }, "b", "c", "c")
                == nil, "nothing moves while a machine is away")
        var homebound = four
        homebound.isHomebound = true
        #expect(move(homebound, "local", "local", "local") == nil)
    }

    @Test("The condition shows whether each member has a machine of its own")
    func condition() {
        func reason(_ placement: Placement, _ members: [MemberStatus]) -> String? {
            placement.verdict(on: members, replaceAfter: .seconds(300)).map { "\($0.status.rawValue) \($0.reason)" }
        }
        let three = Self.machines("", "", "")
        #expect(reason(three, Self.members("local", "b", "c")) == "True Spread")
        #expect(reason(three, Self.members("local", "b", "b")) == "False MachineShared")
        #expect(reason(three, Self.members("local", "b", "gone")) == "Unknown HostSilent")
        #expect(reason(Self.machines("", "") { $0[1].isDrained = true }, Self.members("b")) == "False Moving")
        #expect(
            reason(Self.machines("", "") { for index in 0..<2 { $0[index].isDrained = true } }, Self.members("b"))
                == "False NoMachineFits")
    }

    @Test("Members with TLS on a loopback address keep a cluster on its machine; others get a new address first")
    func loopback() {
        var cluster = EtcdCluster()
        (cluster.spec.placement, cluster.status.clusterID) = (ClusterPlacement(), "9")
        cluster.status.members = Self.members("local", "local", "local")
        let machines = Self.machines("", "") { machines in
            for index in 0..<2 { machines[index].address = "10.0.0.\(index + 1)" }
        }.hosts
        #expect(Self.refusal(Placement(for: cluster, on: machines)) == "local")
        for index in 0..<3 { cluster.status.members[index].peerURL = "http://127.0.0.1:\(index)" }
        #expect(Self.refusal(Placement(for: cluster, on: machines)) == "b")
    }

    @Test("Members do not leave a machine with a loopback address for one that cannot reach them, nor the reverse")
    func drainAcrossLoopback() {
        for (drained, name) in ["local", "b"].enumerated() {
            var cluster = EtcdCluster()
            (cluster.status.clusterID, cluster.status.members) = ("9", Self.members(name))
            cluster.status.members[0].peerURL = drained == 0 ? "http://127.0.0.1:1" : "https://10.0.0.2:1"
            let machines = Self.machines("", "") { machines in
                (machines[1].address, machines[drained].isDrained) = ("10.0.0.2", true)
            }.hosts
            let placement = Placement(for: cluster, on: machines)
            #expect(placement.nextMove(of: cluster.status.members) == nil)
            #expect(Self.refusal(placement).contains("--member-address"))
            let learner = Self.members(drained == 0 ? "b" : "local")[0]
            #expect(!placement.needs(learner, besides: cluster.status.members), "a learner there leaves again")
        }
    }

    @Test("A member returns to a machine and a port that clients know, and the member with the youngest port leaves")
    func formerPorts() {
        var cluster = EtcdCluster()
        (cluster.status.clusterID, cluster.status.members) = ("9", Self.members("b", "b", "local"))
        for (index, port) in [7, 2, 3].enumerated() { cluster.status.members[index].endpoint = "https://h:\(port)" }
        cluster.status.clientPorts = ["d:1", "b:2", "local:3", "d:5"]
        let ports = ClientPorts(of: cluster)
        #expect(ports.all == ["d:1", "b:2", "local:3", "d:5", "b:7"])
        #expect(ports.vacant(on: "d") == [1, 5] && ports.vacant(on: "b").isEmpty)
        var other = EtcdCluster()
        other.status.members = Self.members("c", "d")
        #expect(ports.vacant(on: "d", among: [other]) == [5], "another cluster has port 1 now")
        let placement = Placement(for: cluster, on: Self.machines("", "", "", "").hosts)
        #expect(placement.nextMove(of: cluster.status.members)?.target == "d")
        #expect(placement.surplus(of: cluster.status.members)?.name == "m-0")
    }

    @Test("A dry run of a drain lists the moves of all clusters")
    func drain() {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        (cluster.spec.version, cluster.status.clusterID) = ("3.4.23", "9")
        cluster.status.members = Self.members("local", "b", "c")
        let machines = Self.machines("", "", "", "") { $0[1].isDrained = true }.hosts
        #expect(DrainOutline(of: "b", [cluster], on: machines).lines == ["m-1 of default/orders moves to d"])
        let full = Self.machines("", "") { machines in for index in 0..<2 { machines[index].isDrained = true } }
            .hosts
        let lines = DrainOutline(of: "b", [cluster], on: full).lines
        #expect(lines.count == 1 && lines[0].contains("stays") && lines[0].contains("local is drained"))
    }

    @Test("A trial restore runs on the controller's machine when no other cluster may, and holds up no drain")
    func trialRestore() {
        let machines = Self.machines("", "") { ($0[0].isCordoned, $0[0].isDrained) = (true, true) }.hosts
        var trial = EtcdCluster()
        #expect(Self.spread(1, Placement(for: trial, on: machines)) == ["b"])
        trial.metadata.labels[EtcdCluster.drillKey] = "true"
        trial.metadata.ownerReferences = [OwnerReference(to: EtcdCluster())]
        #expect(Self.spread(1, Placement(for: trial, on: machines)) == ["local"])
        (trial.status.clusterID, trial.status.members) = ("9", Self.members("local"))
        #expect(!Placement(for: trial, on: machines).mustLeave(trial.status.members[0]))
        #expect(DrainOutline(of: "local", [trial], on: machines).lines.isEmpty)
        var local = EtcdHost()
        (local.metadata.name, local.spec.drained) = ("local", true)
        let facts = HostFacts(answer: .status(EtcdHostStatus(), clockOffset: 0), clusters: [trial])
        let status = HostStep.step(local, facts, now: Timestamp(secondsSinceEpoch: 1)).record.status
        #expect(status.conditions[.ready]?.reason == "Drained")
    }
}

extension Placement {
    fileprivate func sized(_ size: Int64) -> Placement {
        var placement = self
        placement.dataSize = size
        return placement
    }
}
