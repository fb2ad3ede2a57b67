import Model
import Testing

@testable import Plans

@Suite struct LoopbackSimulationTests {
    @Test func aClusterWithTLSLeavesLoopback() async {
        await Simulation<LoopbackScenario>.check(lives: 24, long: 5000)
    }
}

/// A cluster with TLS forms on 127.0.0.1, the controller gets another address, and members belong on other hosts.
enum LoopbackScenario: Scenario {
    static let expected = ["the controller is killed", "the spec is reached"]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 4, isControllerOnLoopback: true)
        let hosts = simulator.world.hosts
        for host in hosts.dropFirst() { host.isDrained = true }
        let isDrain = life.chance(60)
        let cluster = simulator.addCluster("orders") { cluster in
            cluster.spec.size = isDrain ? life.either(1, 3) : 3
            cluster.spec.version = life.either("3.4.37", "3.5.30")
            cluster.spec.tls = .withOwnAuthority
            if life.chance(30) { cluster.spec.learners = ClusterLearners() }
        }
        simulator.settle()
        let first = cluster.record?.hostedMembers.map(\.peerURL)
        hosts[0].address = "10.0.0.1"
        for host in hosts { host.isDrained = false }
        simulator.controller.kill(for: 1)
        simulator.run(for: .seconds(60))
        life.require(
            cluster.record?.hostedMembers.map(\.peerURL) == first, .reachable, "a cluster that stays has moved")

        hosts[0].isDrained = isDrain
        cluster.edit { $0.spec.placement = isDrain ? nil : ClusterPlacement() }
        simulator.controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 10, 25), lostAnswers: life.either(0, 30), lostWrites: life.either(0, 15))
        for _ in 0..<2 {
            simulator.run(atMost: life.draw(0...40)) { hasLeft(cluster) }
            if life.chance(40) { simulator.faults.strike(in: cluster.raft, among: [.crash, .lostData]) }
        }
        simulator.run(atMost: 30) { hasLeft(cluster) }
        simulator.faults.end(all: true)
        simulator.controller.mishaps = ControllerModel.Mishaps()
        life.require(simulator.run(atMost: 900) { hasLeft(cluster) }, .converges, "members remain on loopback or local")
        simulator.settle()
    }

    /// Whether all members are where they belong; on the way, none may lack TLS or be cut off from a voting one.
    private static func hasLeft(_ cluster: SimulatedCluster) -> Bool {
        guard let record = cluster.record else { return false }
        let voters = record.plannedMembers
        let isHidden = voters.contains { !HostName.isOnNetwork(url: $0.peerURL) }
        let isHome = record.hostedMembers.allSatisfy { $0.hostName == HostName.own }
        cluster.life.require(!isHidden || isHome, .reachable, "a member on another host cannot reach one on loopback")
        cluster.life.require(voters.allSatisfy { $0.settings?.tls == .required }, .reachable, "a member lacks TLS")
        return record.hostedMembers.allSatisfy { HostName.isOnNetwork(url: $0.peerURL) }
            && voters.count { $0.hostName == HostName.own } <= (cluster.world.hosts[0].isDrained ? 0 : 1)
    }
}
