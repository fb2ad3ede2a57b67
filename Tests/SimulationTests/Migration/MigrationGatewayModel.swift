import Model

@testable import Plans

/// Two gateways in front of a migration: their records, instances, reconciler and clients.
///
/// Orders and answers get lost or arrive late, and instances restart or are cut off from the controller while they serve.
final class MigrationGatewayModel {
    /// One process of a gateway; it keeps its cluster, epoch and seal across a restart.
    private struct Instance {
        let gateway: Int
        let status: GatewayInstanceStatus
        var cluster: String
        var epoch: Int64
        var startTime: Timestamp
        var isReachable = true
        var hold: GatewayPause?
        var holdEnd = Life.start

        var isSealed: Bool { hold?.phase == .sealed }
        var holdsWrites: Bool { [.beginning, .complete, .sealed].contains(hold?.phase) }
    }

    private let world: MigrationClusters
    private var life: Life { world.life }
    private(set) var records: [EtcdGateway] = []
    private var instances: [Instance] = []
    private var delayed: [(time: Timestamp, instance: Int, order: GatewayOrder)] = []
    /// The newest revision of the source that a client of a gateway has seen.
    private var seen: Int64 = 0
    /// The number of leases that clients were granted at the source; a grant changes no revision.
    private var grants = 0
    private var verifiedGrants = 0
    /// Whether a failover has given up the source, which instances that are cut off still serve.
    private var hasFailedOver = false
    /// Where the gateways belong.
    private var home = "old"
    var hasFaults = true

    init(_ world: MigrationClusters) {
        self.world = world
        for (index, name) in ["front", "side"].enumerated() {
            var gateway = EtcdGateway()
            gateway.metadata = ObjectMeta(name: name)
            (gateway.metadata.uid, gateway.spec.clusterRef.name) = ("\(name)-uid", "old")
            gateway.status.route = GatewayRoute().next(to: "old", continuesHistory: false, cause: "")
            records.append(gateway)
            for _ in 0..<(2 - index) { addInstance(to: index) }
        }
    }

    private func addInstance(to gateway: Int) {
        var status = GatewayInstanceStatus()
        (status.name, status.number) = ("\(records[gateway].metadata.name)-\(instances.count)", instances.count)
        records[gateway].status.instances.append(status)
        let route = records[gateway].route ?? GatewayRoute()
        instances.append(
            Instance(gateway: gateway, status: status, cluster: route.cluster, epoch: route.epoch, startTime: life.now))
    }

    // MARK: Instances

    private func obey(_ order: GatewayOrder, at index: Int) -> GatewayReport {
        var (instance, report) = (instances[index], GatewayReport())
        let isOwn = instance.hold?.id == order.id
        switch order.action {
        case .hold where isOwn: break
        case .hold where instance.isSealed: report.refusal = "another hold is sealed"
        case .hold:
            var hold = GatewayPause()
            (hold.id, hold.phase) = (order.id, hasFaults && life.chance(3) ? .beginning : .complete)
            instance.hold = hold
            instance.holdEnd = life.now + .seconds(hasFaults ? life.either(3, 40, 40, 40) : 2000)
        case .seal where isOwn && instance.holdsWrites: instance.hold?.phase = .sealed
        case .seal: report.refusal = "the hold has ended"
        case .release where isOwn: instance.hold?.phase = .released
        default: break
        }
        instances[index] = instance
        (report.cluster, report.epoch, report.hold) = (instance.cluster, instance.epoch, instance.hold)
        report.startTime = instance.startTime
        checkOneCluster()
        return report
    }

    /// Sends an order to the instances that the records had when they were read.
    func send(_ order: GatewayOrder, to gateways: [EtcdGateway]) -> [GatewayBallot.Vote] {
        gateways.flatMap { gateway in
            gateway.status.instances.map { status in
                GatewayBallot.Vote(
                    gateway: gateway.metadata.name, instance: status, report: ask(status.number, order), silence: "lost"
                )
            }
        }
    }

    private func ask(_ index: Int, _ order: GatewayOrder) -> GatewayReport? {
        guard instances[index].isReachable else { return nil }
        guard hasFaults, life.chance(order.action == .release ? 25 : 3) else { return obey(order, at: index) }
        life.count("lost order", "\(instances[index].status.name) does not answer \(order.action) \(order.id)")
        if life.chance(40) {
            _ = obey(order, at: index)
        } else {
            delayed.append((life.now + .seconds(life.draw(1...40)), index, order))
        }
        return nil
    }

    // MARK: Time and faults

    /// Lets holds expire, late orders arrive, the reconciler act, and clients read and write.
    func tick(isWriting: Bool) {
        for index in instances.indices
        where instances[index].holdsWrites && !instances[index].isSealed && instances[index].holdEnd <= life.now {
            life.count("hold expired", "the hold of \(instances[index].status.name) expires")
            instances[index].hold?.phase = .expired
        }
        let due = delayed.filter { $0.time <= life.now }
        delayed.removeAll { $0.time <= life.now }
        for (_, index, order) in due {
            life.count("late order", "\(order.action) \(order.id) arrives at \(instances[index].status.name)")
            _ = obey(order, at: index)
        }
        for index in instances.indices where !hasFaults || life.chance(50) { reconcile(index) }
        let serving = instances.filter { $0.cluster == "old" && !$0.isSealed && world.isSourceUp }
        if !serving.isEmpty { seen = world.sourceRevision }
        guard isWriting, world.sourceTakesWrites, serving.contains(where: { !$0.holdsWrites }) else { return }
        grants += 1
        if life.chance(50) { world.sourceRevision += 1 }
        seen = world.sourceRevision
    }

    private func reconcile(_ index: Int) {
        let gateway = records[instances[index].gateway]
        guard instances[index].isReachable, let route = gateway.route else { return }
        // A pass that cannot build the configuration only asks for a report.
        if route.epoch > instances[index].epoch, !hasFaults || life.chance(70) {
            life.note("\(instances[index].status.name) switches to \(route.cluster)")
            (instances[index].cluster, instances[index].epoch, instances[index].hold) = (
                route.cluster, route.epoch, nil
            )
            checkOneCluster()
        }
        guard let report = ask(index, GatewayOrder()),
            let id = GatewayHandover.abandonedHold(in: report, of: gateway, [world.migration].compactMap(\.self))
        else { return }
        life.count("abandoned hold", "the gateway's reconciler releases \(id) at \(instances[index].status.name)")
        _ = ask(index, GatewayOrder(.release, id: id))
    }

    /// Breaks an instance or adds one, now and then.
    func disturb() {
        let index = life.draw(0...instances.count - 1)
        let name = instances[index].status.name
        switch life.draw(0...(instances.contains(where: \.holdsWrites) ? 40 : 150)) {
        case 0...1:
            life.count(instances[index].isSealed ? "sealed restart" : "gateway restart", "\(name) restarts")
            if !instances[index].isSealed { instances[index].hold = nil }
            instances[index].startTime = life.now
        case 2:
            life.count("gateway cut off", "\(name) serves, but the controller does not reach it")
            instances[index].isReachable = false
        case 3...5 where instances.count < 5:
            guard !GatewayHandover.isHeld(records[0].clusterName, by: [world.migration].compactMap(\.self)) else {
                break
            }
            life.count("new instance", "a new instance starts")
            addInstance(to: 0)
            checkOneCluster()
        default: break
        }
        for index in instances.indices where !instances[index].isReachable && life.chance(20) {
            instances[index].isReachable = true
        }
    }

    func endFaults() {
        hasFaults = false
        for index in instances.indices { instances[index].isReachable = true }
    }

    // MARK: The jobs of the migration

    /// The ballot of a job that starts now.
    func ballot(for migration: EtcdMigration) -> GatewayBallot {
        GatewayBallot(GatewayHandover.moving(migration, among: records), id: migration.holdID)
    }

    func prepare(_ ballot: GatewayBallot) throws {
        try ballot.requirePrepared(send(GatewayOrder(.prepare), to: ballot.gateways))
    }

    func hold(_ ballot: inout GatewayBallot, isDrained: Bool = true) throws {
        try ballot.requireHeld(send(GatewayOrder(.hold, id: ballot.id), to: ballot.gateways), isDrained: isDrained)
    }

    /// Notes that the leases of both clusters were compared.
    func verify() { verifiedGrants = grants }

    func seal(_ ballot: GatewayBallot) throws {
        try ballot.requireSealed(send(GatewayOrder(.seal, id: ballot.id), to: ballot.gateways))
    }

    func releaseAbandonedHolds(of migration: EtcdMigration) {
        for id in migration.abandonedHolds {
            _ = send(GatewayOrder(.release, id: id), to: GatewayHandover.moving(migration, among: records))
        }
    }

    /// Points one more record to the new cluster; the result when all are.
    func switchNext(for migration: EtcdMigration) -> MigrationResult? {
        guard let change = migration.status.gateways, world.migration?.status.gateways == change else { return .ended }
        guard
            let index = records.firstIndex(where: {
                change.names.contains($0.metadata.name) && $0.clusterName == change.from
            })
        else { return .switched(pause: nil, late: []) }
        life.require(
            change.to == "old" || world.destinationRecord?.spec.restore == nil || world.restore?.isOpen == true,
            .verified, "a gateway points to a destination that is not open")
        records[index].point(to: change.to, continuesHistory: change.continuesHistory, cause: "move")
        return nil
    }

    // MARK: Invariants

    private func checkOneCluster() {
        let serving = instances.filter { !$0.isSealed }
        life.require(
            hasFailedOver || Set(serving.map(\.cluster)).count < 2, .oneWriter,
            "instances serve both clusters: \(serving.map { "\($0.status.name) \($0.cluster)" })")
    }

    /// Checks the end of a migration when it is stored.
    func noteEnd(_ migration: EtcdMigration) {
        let status = migration.status
        guard [.completed, .rolledBack].contains(status.phase) else { return }
        let hasSource = world.sourceRecord != nil && world.sourceRecord?.metadata.deletionTimestamp == nil
        guard status.phase == .completed || hasSource else { return }
        home = status.phase == .completed ? "new" : "old"
        hasFailedOver = hasFailedOver || status.hasFailedOver
        let continues = status.phase == .completed && !status.hasFailedOver && migration.spec.method != .copy
        life.require(
            status.gateways?.continuesHistory == continues, .revisionsRise, "watches would continue in another history")
        guard status.phase == .completed, let revision = status.frozenRevision else { return }
        life.require(
            seen <= revision, .writesKept, "a client has seen revision \(seen), but only \(revision) was verified")
        life.require(grants == verifiedGrants, .writesKept, "a lease was granted after the comparison")
    }

    func checkEnd() {
        for instance in instances {
            life.require(
                instance.cluster == home && !instance.holdsWrites, .converges,
                "\(instance.status.name) has \(instance.cluster) and the hold \(String(describing: instance.hold))")
        }
    }
}
