import Model
import Testing

@testable import Plans

/// How a cluster with TLS on 127.0.0.1 leaves the controller's machine, which has another address now.
struct LoopbackTests {
    /// Three hidden members on `local`, and the free machine `b`.
    struct Site {
        var situation = ClusterPlanTests.situation()
        var hosts = [
            HostView(name: "local", isOwn: true, address: "10.0.0.1"), HostView(name: "b", address: "10.0.0.2"),
        ]

        init() {
            for index in hosts.indices { hosts[index].versions = ["3.4.23"] }
            situation.spec.tls = ClusterTLS()
            situation.status.tls = ClusterTLSStatus()
            situation.status.tls?.trust = "own-1"
            situation.status.clusterID = "9"
            for index in 0..<3 { put(index, at: "127.0.0.1") }
        }

        mutating func put(_ index: Int, at address: String) {
            situation.status.members[index].endpoint = "https://\(address):2\(index)"
            situation.status.members[index].peerURL = "https://\(address):1\(index)"
            situation.status.members[index].settings?.tls = .required
            situation.status.members[index].settings?.trust = "own-1"
        }

        /// Adds m-3 at the new address of `local`.
        mutating func addSuccessor(isLearner: Bool) {
            ClusterPlanTests.add(3, to: &situation)
            put(3, at: "10.0.0.1")
            situation.status.members[3].joiningFor = isLearner ? .size : nil
            ClusterPlanTests.observe("m-3", in: &situation, learner: isLearner)
        }

        var cluster: EtcdCluster {
            var cluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: "m", namespace: "default")
            cluster.spec = situation.spec
            cluster.status = situation.status
            return cluster
        }

        var placement: Placement { Placement(for: cluster, on: hosts) }

        /// The next decision; a new member with its host.
        var next: String {
            var situation = situation
            situation.placement = placement
            switch ClusterPlan(situation: situation).next() {
            case .extend:
                return "add on \((try? placement.next(besides: placement.staying(situation.planned)))?.name ?? "")"
            case .act(let action): return "\(action.type.rawValue) \(action.member)"
            case .stop(let reason, _): return reason
            case let other: return "\(other)"
            }
        }
    }

    enum Wish: CaseIterable {
        case drain, drainAndCordon, spread, labels, learner

        func state(in site: inout Site) {
            site.hosts[1].labels = ["city": "munich"]
            switch self {
            case .drain, .drainAndCordon:
                site.hosts[0].isDrained = true
                site.hosts[0].isCordoned = self == .drainAndCordon
            case .spread, .labels:
                site.situation.spec.placement = ClusterPlacement()
                if self == .labels { site.situation.spec.placement?.hostSelector = ["city": "munich"] }
            case .learner:
                site.situation.spec.learners = ClusterLearners()
                site.situation.spec.learners?.hostSelector = ["city": "munich"]
            }
        }
    }

    private static func site(_ wish: Wish?, _ change: (inout Site) -> Void = { _ in }) -> Site {
        var site = Site()
        wish?.state(in: &site)
        change(&site)
        return site
    }

    @Test("Each hidden member is replaced on its own machine before another machine gets one", arguments: Wish.allCases)
    func steps(wish: Wish) {
        #expect(Self.site(wish).next == "add on local")
        #expect(Self.site(wish) { $0.addSuccessor(isLearner: true) }.next == "Promote m-3")
        #expect(Self.site(wish) { $0.addSuccessor(isLearner: false) }.next == "MoveLeader m-0")
        let last = Self.site(wish) { site in
            for index in 0..<2 { site.put(index, at: "10.0.0.1") }
            site.addSuccessor(isLearner: false)
        }
        #expect(last.next == "Remove m-2")
        let open = Self.site(wish) { site in for index in 0..<3 { site.put(index, at: "10.0.0.1") } }
        #expect(wish == .learner ? open.next.contains("LearnerStep.extend") : open.next == "add on b")
    }

    @Test("A cluster keeps its addresses unless another machine can take a member that belongs there")
    func staying() {
        #expect(Self.site(nil).next == "done")
        for wish in [Wish.drain, .spread, .labels] {
            #expect(Self.site(wish) { $0.hosts.removeLast() }.next == "done")
            #expect(Self.site(wish) { $0.hosts[1].isCordoned = true }.next == "done")
            #expect(Self.site(wish) { $0.hosts[1].silentSince = Timestamp(secondsSinceEpoch: 1) }.next == "done")
            #expect(Self.site(wish) { $0.hosts[0].address = "127.0.0.1" }.next == "done")
        }
        let single = Self.site(.spread) { site in
            site.situation.spec.size = 1
            site.situation.status.members.removeLast(2)
            site.situation.health?.members.removeLast(2)
        }
        #expect(single.next == "done")
    }

    @Test("A successor survives a machine that misses a call, and leaves when its reason is gone")
    func interruptions() {
        func joining(_ change: (inout Site) -> Void) -> String {
            Self.site(.drain) { site in
                site.addSuccessor(isLearner: true)
                change(&site)
            }.next
        }
        #expect(joining { $0.hosts[1].silentSince = Timestamp(secondsSinceEpoch: 1) } == "Promote m-3")
        #expect(joining { $0.hosts[0].isDrained = false } == "Remove m-3")
        let stopped = Self.site(.drain) { site in
            site.situation.processes["m-1"]?.pid = nil
            ClusterPlanTests.observe("m-1", in: &site.situation, serving: false)
        }
        #expect(stopped.next != "Remove m-1", "its successor would run on the same machine")
    }

    @Test("The controller's machine needs room for a successor, and a cordon keeps the cluster from growing there")
    func obstacles() {
        let full = Self.site(.drain) { $0.hosts[0].freeDisk = 1 }
        let verdict = full.placement.verdict(on: full.cluster.plannedMembers, replaceAfter: .zero)
        #expect(full.next == "done" && verdict?.reason == "NoMachineFits")
        #expect(verdict?.message.contains("free disk space") == true)
        #expect(Self.site(.spread) { $0.situation.spec.size = 5 }.next == "add on local")
        let cordoned = Self.site(.spread) { site in
            site.situation.spec.size = 5
            site.hosts[0].isCordoned = true
        }
        #expect(cordoned.next == "NoMachineFits" && cordoned.placement.status?.closedHost == "local")
    }

    @Test("A dry run of the drain shows both steps")
    func outline() {
        let site = Self.site(.drain)
        let lines = DrainOutline(of: "local", [site.cluster], on: site.hosts).lines
        #expect(lines.first?.contains("first replaced on local") == true)
        #expect(Array(lines.dropFirst()) == (0..<3).map { "m-\($0) of default/m moves to b" })
    }

    @Test("The certificate of a successor has the address from which it connects to hidden members")
    func certificates() {
        let site = Self.site(.drain) { $0.addSuccessor(isLearner: true) }
        let subjects = CertificateStep.subjects(of: site.cluster, PeerSources(byHost: ["local": ["10.0.0.1"]]))
        #expect(subjects.map(\.hosts) == Array(repeating: ["10.0.0.1", "127.0.0.1", "localhost"], count: 4))
    }
}
