import Model
import Testing

@testable import Plans

@Suite struct GatewayRecordSimulationTests {
    @Test func gatewaysServeOneClusterAndReachTheirSpec() async {
        await Simulation<GatewayRecordScenario>.check(lives: 40, long: 2_500)
    }
}

/// A gateway is created, changed and switched, while hosts, instances, members and the controller fail.
private enum GatewayRecordScenario: Scenario {
    static let expected = [
        "the spec is reached", "the controller is killed", "a write through a gateway", "an instance switches",
        "lost order", "gateway Serving", "gateway HostSilent", "event InstanceRemoved",
    ]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 4, 4, 4)) { $0.spec.size = life.either(1, 1, 3) }
        simulator.addCluster("other") { $0.spec.size = 1 }
        let (controller, gateways) = (simulator.controller, simulator.controller.gateways)
        gateways.create("front", for: "orders", replicas: life.draw(1...3))
        if life.chance(60) {
            gateways.edit("front") {
                $0.spec.placement = GatewayPlacement()
                $0.spec.placement?.replaceAfter = .seconds(30)
            }
        }
        if life.chance(85) { simulator.run(atMost: 60) { simulator.gap == nil } }
        let hadClients = simulator.store.gateways["front"]?.isOpen ?? false
        controller.mishaps = ControllerModel.Mishaps(kills: life.either(0, 10, 25), lostWrites: life.either(0, 15))
        gateways.lostOrders = life.either(0, 10, 30)
        for _ in 0..<life.draw(2...6) where !life.hasFailed {
            if life.chance(55) { strike(in: simulator) } else { edit(in: simulator) }
            simulator.run(steps: life.draw(0...8))
        }
        simulator.gateways.endFaults()
        simulator.settle { removeLostHosts(in: simulator) }
        guard let gateway = simulator.store.gateways["front"] else { return }
        life.require(
            gateway.clusterName == gateway.spec.clusterRef.name, .converges, "the gateway serves \(gateway.clusterName)"
        )
        guard hadClients, gateway.isOpen, let orders = simulator.store.clusters["orders"] else { return }
        life.require(
            EtcdGateway.forClients(of: orders, among: [gateway]) != nil, .converges,
            "new clients of orders get its members, and running ones \(gateway.clusterName)")
    }

    private static func strike(in simulator: Simulator) {
        let life = simulator.life
        switch life.draw(0...4) {
        case 0, 1:
            guard let host = life.pick(simulator.world.gateways.map(\.host).filter { !$0.isOwn }) else { return }
            let kinds: [Faults.Kind] = [.silentAgent, .cutHost, .hostOff, .fullDisk]
            simulator.faults.strike(
                life.pick(kinds + (host.homes.isEmpty ? [.lostHost, .lostHost] : [])) ?? .cutHost, host)
        case 2: simulator.faults.strike(in: simulator.main.raft, among: [.crash, .isolation, .lostData])
        default: simulator.gateways.disturb()
        }
        simulator.controller.endRest()
    }

    private static func edit(in simulator: Simulator) {
        let (life, gateways) = (simulator.life, simulator.controller.gateways)
        switch life.draw(0...9) {
        case 0...2:
            let replicas = life.draw(1...3)
            life.note("USER the gateway is to have \(replicas) instances")
            gateways.edit("front") { $0.spec.replicas = replicas }
        case 3...7: simulator.gateways.point("front", to: "other")
        case 8:
            guard let host = life.pick(simulator.world.gateways.map(\.host).filter { !$0.isOwn }) else { return }
            life.note("USER \(host.name) is drained")
            host.isDrained = true
            simulator.controller.endRest()
        default:
            life.note("USER the gateway is deleted")
            simulator.store.gateways.delete("front")
        }
    }

    /// Does what the finding of the gateway advises for a machine that is lost.
    private static func removeLostHosts(in simulator: Simulator) {
        let advice = simulator.store.gateways["front"]?.status.findings.map(\.remedy) ?? []
        for host in simulator.world.hosts where host.trouble == .destroyed && !host.isRemoved {
            guard advice.contains(where: { $0.contains("lodestone host remove \(host.name)") }) else { continue }
            simulator.life.count("a host is removed", "USER \(host.name) is removed")
            host.isRemoved = true
        }
    }
}
