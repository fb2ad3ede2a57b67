import Model

@testable import Plans

/// The gateways outside the controller: their instances, what goes wrong with these, and their clients.
final class SimulatedGateways: Activity {
    /// Whether a failover has given up the source, which instances that are cut off still serve.
    var mayServeTwoClusters = false
    /// The newest revision that a client of a gateway has seen, by the name of the cluster.
    private(set) var seenRevisions: [String: Int64] = [:]
    /// The number of leases that such clients were granted, by the name of the cluster; a grant changes no revision.
    private(set) var grants: [String: Int] = [:]

    private unowned let simulator: Simulator
    /// The cluster for which each gateway was created.
    private var origins: [String: String] = [:]
    private var switchedByUser: Set<String> = []
    /// The highest epoch that each gateway has had while it was Ready.
    private var readyEpochs: [String: Int64] = [:]

    init(_ simulator: Simulator) {
        self.simulator = simulator
        simulator.store.gateways.watch { [unowned self] old, new in
            guard let new else { return }
            let name = new.metadata.name
            if old == nil { origins[name] = new.spec.clusterRef.name }
            guard new.status.conditions[.ready]?.status == .true, new.status.observedTime != old?.status.observedTime,
                new.status.observedTime == life.now.wholeSeconds, let epoch = new.status.route?.epoch
            else { return }
            readyEpochs[name] = max(epoch, readyEpochs[name] ?? 0)
        }
    }

    private var life: Life { simulator.life }
    private var model: GatewayModel { simulator.controller.gateways }
    private var instances: [GatewayInstance] { simulator.world.gateways }

    var nextEvent: Timestamp? { origins.isEmpty ? nil : instances.map(\.nextEvent).reduce(nil, earlier) }

    func work() {
        guard !origins.isEmpty else { return }
        let instances = instances
        for instance in instances {
            instance.slowHolds = model.lostOrders * 8
            instance.work()
        }
        let open = instances.filter { $0.isRunning && !$0.isSealed }
        for instance in open { requireOneCluster(at: instance, among: open) }
        for instance in open { serveClients(at: instance) }
    }

    // MARK: Clients

    /// The clients that have the cluster's own addresses, or else those that have moved with the gateway.
    private func clients(of instance: GatewayInstance) -> Clients {
        simulator.clusters.first { $0.clients.clusters.contains(instance.cluster.name) }?.clients
            ?? simulator.cluster(origins[instance.gateway] ?? "").clients
    }

    private func serveClients(at instance: GatewayInstance) {
        // After a failover, the writes at the source are lost by the user's decision.
        let isLeftBehind = mayServeTwoClusters && instance.cluster.epoch < route(of: instance)?.epoch ?? 0
        guard !isLeftBehind, let member = instance.member, let raft = member.data?.raft else { return }
        let (clients, name) = (clients(of: instance), instance.cluster.name)
        clients.read(at: member)
        if !instance.holdsWrites, raft.state.alarms.isEmpty, life.chance(clients.writeChance) {
            grants[name, default: 0] += 1
            if life.chance(50), clients.write(to: raft) { life.count("a write through a gateway") }
        }
        seenRevisions[name] = raft.state.keys.revision
    }

    private func route(of instance: GatewayInstance) -> GatewayRoute? {
        simulator.store.gateways[instance.gateway]?.route
    }

    // MARK: Faults

    /// Breaks an instance, or asks for one more.
    func disturb() {
        guard let instance = life.pick(instances.filter(\.isRunning)) else { return }
        switch life.draw(0...5) {
        case 0, 1:
            life.count(instance.isSealed ? "sealed restart" : "gateway restart", "FAULT \(instance.name) restarts")
            instance.start()
        case 2, 3:
            life.count("gateway cut off", "FAULT \(instance.name) serves, but the controller does not reach it")
            instance.isCutOff = true
            simulator.faults.later("\(instance.name) answers again") { instance.isCutOff = false }
        case _ where instances.count < 5:
            life.count("new instance", "USER \(instance.gateway) gets one more instance")
            model.edit(instance.gateway) { $0.spec.replicas += 1 }
        default: break
        }
        simulator.controller.endRest()
    }

    func endFaults() {
        model.lostOrders = 0
        for instance in instances { instance.isCutOff = false }
    }

    // MARK: Promises

    /// A switch that a user makes has no seal, so it is complete only when the gateway is Ready again.
    private func requireOneCluster(at instance: GatewayInstance, among open: [GatewayInstance]) {
        let (name, epoch) = (instance.cluster.name, instance.cluster.epoch)
        guard
            let other = open.first(where: {
                origins[$0.gateway] == origins[instance.gateway] && $0.cluster.name != name
            })
        else { return }
        let isSwitchedByUser = switchedByUser.contains(instance.gateway)
        life.require(
            isSwitchedByUser ? epoch >= readyEpochs[instance.gateway] ?? 0 : mayServeTwoClusters, .oneWriter,
            "\(instance.name) serves \(name), and \(other.name) serves \(other.cluster.name)")
    }

    /// Changes `spec.clusterRef`, as a user does.
    func point(_ gateway: String, to cluster: String) {
        life.count("a user switches a gateway", "USER \(gateway) is to serve \(cluster)")
        switchedByUser.insert(gateway)
        model.edit(gateway) { $0.spec.clusterRef.name = cluster }
    }

    var gap: String? {
        guard !origins.isEmpty else { return nil }
        let listed = model.records.flatMap { gateway in
            gateway.status.instances.compactMap { model.instance($0, of: gateway) }
        }
        if let orphan = instances.first(where: { instance in !listed.contains { $0 === instance } }) {
            return "no record lists \(orphan.name) on \(orphan.host.name)"
        }
        if let held = instances.first(where: \.holdsWrites) { return "\(held.name) holds writes" }
        return model.records.lazy.compactMap(gap).first
    }

    private func gap(of gateway: EtcdGateway) -> String? {
        let (name, own) = (gateway.metadata.name, instances.filter { $0.gateway == gateway.metadata.name })
        guard gateway.metadata.deletionTimestamp == nil else { return "\(name) is not deleted" }
        // A gateway cannot be ready while its cluster does not serve.
        guard let raft = simulator.store.clusters[gateway.clusterName].flatMap(simulator.world.raft), raft.hasQuorum
        else { return nil }
        let ready = gateway.status.conditions[.ready]
        guard ready?.status == .true, gateway.status.observedGeneration == gateway.metadata.generation else {
            return "\(name) is not ready: \(ready?.message ?? "")"
        }
        guard own.count == gateway.spec.replicas else { return "\(name) has \(own.count) instances" }
        return own.first { $0.raft !== raft }.map { "\($0.name) does not serve \(gateway.clusterName)" }
    }
}
