import Model

@testable import Plans

/// The loop of gateways, with the facts and effects of ``GatewayStep``, and the controller's way to the instances.
///
/// Certificates, traffic and Pods are not modelled.
final class GatewayModel {
    /// In percent of the orders: the order or its answer is lost, or the order arrives late.
    var lostOrders = 0
    private(set) lazy var loop = controller.addLoop(over: store.gateways) { [unowned self] in try reconcile(&$0) }

    private unowned let controller: ControllerModel

    init(_ controller: ControllerModel) {
        self.controller = controller
        loop.isQuiet = { new, old in
            var new = new
            new.status.observedTime = old.status.observedTime
            return new == old
        }
        loop.longestRest = .seconds(110)
        loop.didStore = { [unowned self] in requireEvidence(for: $0, since: $1) }
        loop.follow(store.clusters) { [unowned self] old, new in
            guard !records.isEmpty, let name = (new ?? old)?.metadata.name,
                old.map(Self.outline) != new.map(Self.outline)
            else { return [] }
            return records.filter { $0.followedClusters.contains(name) }.map(\.metadata.name)
        }
    }

    private var life: Life { controller.life }
    private var world: World { controller.world }
    private var store: RecordStore { controller.store }

    var records: [EtcdGateway] { store.gateways.all }
    var instances: [GatewayInstance] { world.gateways }

    func create(_ name: String, for cluster: String, replicas: Int) {
        var gateway = EtcdGateway()
        gateway.metadata = ObjectMeta(name: name)
        gateway.spec.clusterRef.name = cluster
        gateway.spec.replicas = replicas
        store.gateways.create(gateway)
    }

    func edit(_ name: String, _ change: (inout EtcdGateway) -> Void) { store.gateways.edit(name, change) }

    func instance(_ status: GatewayInstanceStatus, of gateway: EtcdGateway) -> GatewayInstance? {
        let key = gateway.key(of: status)
        return world.host(status.host)?.gateways.first { $0.key == key }
    }

    /// What wakes the gateways of a cluster when it changes.
    private static func outline(of cluster: EtcdCluster) -> [String] {
        [cluster.status.phase.rawValue, cluster.dataIdentity] + cluster.routedMembers.map(\.endpoint)
    }

    // MARK: A pass

    private func reconcile(_ gateway: inout EtcdGateway) throws -> Outcome {
        var now = life.now
        return try controller.run(
            GatewayStep.self, &gateway, &now, isRoutine: { if case .call = $0 { false } else { true } },
            facts: { gateway, _ in facts(of: gateway) }, perform: perform) ?? .settled
    }

    /// No time passes within a pass, so no migration switches the gateway meanwhile.
    private func facts(of gateway: EtcdGateway) -> GatewayFacts {
        var facts = GatewayFacts()
        facts.hosts = controller.members.hostViews
        facts.migrations = store.migrations.all
        for name in gateway.followedClusters { facts.clusters[name] = store.clusters[name] }
        return facts
    }

    private func perform(_ effect: GatewayEffect, for gateway: EtcdGateway, noting facts: inout GatewayFacts) {
        switch effect {
        case .follow, .judgeTraffic, .askForRoom: break
        case .configure(let name):
            guard let cluster = facts.clusters[name] else { return }
            var configuration = GatewayConfiguration()
            configuration.cluster = upstream(cluster)
            configuration.cluster.epoch = gateway.route?.epoch ?? 0
            configuration.cluster.continuesHistory = gateway.route?.continuesHistory ?? false
            facts.configuration = configuration
            let hasTLS = gateway.followsTLS(of: cluster)
            facts.front = GatewayFront(hasTLS: hasTLS, verifiesClients: hasTLS)
        case .call(let calls):
            for instance in gateway.status.instances {
                facts.results[instance.number] =
                    switch (calls[instance.number], facts.configuration) {
                    case (nil, _): nil
                    case (.remove, _): remove(instance, of: gateway)
                    case (.run, let configuration?): run(instance, of: gateway, with: configuration)
                    case (.run, nil), (.ask, _): ask(instance, of: gateway, GatewayOrder())
                    }
            }
        case .releaseAbandonedHolds:
            for instance in gateway.status.instances {
                guard case .report(let report) = facts.results[instance.number],
                    let id = GatewayHandover.abandonedHold(in: report, of: gateway, store.migrations.all)
                else { continue }
                life.count("abandoned hold", "the gateway's pass releases \(id) at \(instance.name)")
                _ = ask(instance, of: gateway, GatewayOrder(.release, id: id))
            }
        case .allocatePorts(let sites):
            facts.sites = sites.map { site in
                var site = site
                site.port = site.port ?? (try? controller.members.host(site.host).allocatePort())
                return site
            }
        }
    }

    /// How an instance reaches a cluster, with the epoch 0.
    func upstream(_ cluster: EtcdCluster) -> GatewayCluster {
        var upstream = GatewayCluster()
        upstream.name = cluster.metadata.name
        upstream.clusterID = cluster.status.clusterID
        upstream.members = cluster.routedMembers.map { GatewayMember(name: $0.name, endpoint: $0.endpoint) }
        return upstream
    }

    // MARK: Calls to the hosts

    /// Sends an order to the instances that the records had when they were read.
    func send(_ order: GatewayOrder, to gateways: [EtcdGateway]) -> [GatewayBallot.Vote] {
        gateways.flatMap { gateway in
            gateway.status.instances.map { instance in
                let report: GatewayReport? =
                    if case .report(let report) = ask(instance, of: gateway, order) { report } else { nil }
                return GatewayBallot.Vote(
                    gateway: gateway.metadata.name, instance: instance, report: report, silence: "no answer")
            }
        }
    }

    func ask(_ status: GatewayInstanceStatus, of gateway: EtcdGateway, _ order: GatewayOrder) -> GatewayResult {
        call(status, of: gateway) { _, instance in
            // Lost releases matter most, and are few.
            guard let instance, life.chance(order.action == .release ? lostOrders * 8 : lostOrders) else {
                return instance?.obey(order).map(GatewayResult.report) ?? .failed("no process runs")
            }
            life.count("lost order", "FAULT \(instance.name) does not answer \(order.action) \(order.id)")
            if life.chance(40) {
                _ = instance.obey(order)
            } else {
                instance.deliver(order, at: life.now + .seconds(life.draw(1...40)))
            }
            return .silent("no answer in time")
        }
    }

    private func run(
        _ status: GatewayInstanceStatus, of gateway: EtcdGateway, with configuration: GatewayConfiguration
    ) -> GatewayResult {
        call(status, of: gateway) { host, instance in
            if instance == nil {
                guard !host.isDiskFull else { return .failed("the disk is full") }
                life.count("an instance starts", "\(status.name) starts on \(host.name)")
                host.gateways.append(
                    GatewayInstance(status, of: gateway, serving: configuration.cluster, on: host, in: world))
            }
            var order = GatewayOrder(.configure)
            order.configuration = configuration
            return ask(status, of: gateway, order)
        }
    }

    private func remove(_ status: GatewayInstanceStatus, of gateway: EtcdGateway) -> GatewayResult {
        call(status, of: gateway) { host, instance in
            host.gateways.removeAll { $0 === instance }
            return life.chance(lostOrders) ? .silent("no answer in time") : .removed
        }
    }

    private func call(
        _ status: GatewayInstanceStatus, of gateway: EtcdGateway, _ work: (Host, GatewayInstance?) -> GatewayResult
    ) -> GatewayResult {
        guard let host = world.host(status.host) else { return .hostGone }
        let instance = instance(status, of: gateway)
        guard host.answers, instance?.isCutOff != true else { return .silent("no answer in time") }
        return work(host, instance)
    }

    // MARK: Invariants

    private func requireEvidence(for gateway: EtcdGateway, since old: EtcdGateway) {
        let status = gateway.status
        guard status.observedTime != old.status.observedTime else { return }
        let serving = status.instances.filter { listed in
            guard let instance = instance(listed, of: gateway) else { return false }
            return instance.host.answers && !instance.isCutOff && instance.raft != nil
                && instance.cluster.name == gateway.clusterName && instance.cluster.epoch == gateway.route?.epoch
        }
        let name = gateway.metadata.name
        life.require(
            status.readyInstances <= serving.count, .freshEvidence,
            "\(name) has \(status.readyInstances) ready instances, but \(serving.count) are known to serve")
        life.require(
            status.conditions[.available]?.status != .true || !serving.isEmpty, .freshEvidence,
            "\(name) is Available, but no instance is known to serve")
        life.require(
            status.conditions[.ready]?.status != .true
                || serving.count == gateway.spec.replicas && serving.count == status.instances.count,
            .freshEvidence, "\(name) is Ready, but \(serving.count) instances are known to serve")
        for listed in status.instances where world.host(listed.host)?.answers != true {
            life.require(listed.connections == nil, .freshEvidence, "the silent \(listed.name) has a number of clients")
        }
        life.count("gateway \(status.conditions[.ready]?.reason ?? "")")
    }
}
