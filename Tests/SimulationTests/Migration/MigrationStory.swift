import Model

@testable import Plans

/// One migration from "old" to "new" in the world, with what can go wrong in it and what its user can do.
final class MigrationStory {
    let simulator: Simulator
    let old: SimulatedCluster
    let new: SimulatedCluster
    /// The etcd cluster of the source, which outlives its record.
    let source: Raft
    let promises: MigrationPromises
    /// The clients that the source served and rejected at the start.
    private let reach: Reach
    /// How often clients write directly to the members of the source, in percent.
    var directWrites = 40

    /// Waits until the source serves, with two gateways if asked for; nil if the life has failed.
    init?(_ simulator: Simulator, hasGateways: Bool = false) {
        self.simulator = simulator
        (old, new) = (simulator.cluster("old"), simulator.cluster("new"))
        new.isAwaited = new.record != nil
        new.clients.clusters = []
        if hasGateways {
            simulator.controller.gateways.create("front", for: "old", replicas: 2)
            simulator.controller.gateways.create("side", for: "old", replicas: 1)
        }
        let isReady = simulator.run(atMost: 300) { simulator.gap == nil }
        simulator.life.require(isReady, .converges, simulator.gap ?? "")
        guard let source = old.raft, isReady else { return nil }
        // Its clients now have only the addresses of the gateways.
        if hasGateways { old.clients.clusters = [] }
        (self.source, reach) = (source, old.reach)
        promises = MigrationPromises(simulator, source: source)
        simulator.add(simulator.controller.migrations.alarms)
        simulator.add(promises)
    }

    /// A world whose source is Imported or Local, mostly with one member, which keeps a life short.
    static func world(_ life: Life, hasDestination: Bool = false) -> Simulator {
        let (simulator, size) = (Simulator(life, hosts: 1), life.chance(15) ? 3 : 1)
        if life.chance(65) {
            simulator.addImportedCluster("old", size: size)
        } else {
            simulator.addCluster("old") { $0.spec.size = size }
        }
        if hasDestination { simulator.addCluster("new") { $0.spec.size = 1 } }
        return simulator
    }

    var life: Life { simulator.life }
    var controller: ControllerModel { simulator.controller }
    var migration: EtcdMigration? { simulator.store.migrations[MigrationPromises.name] }
    var back: EtcdMigration? { simulator.store.migrations[MigrationPromises.backName] }
    var phase: MigrationPhase? { migration?.status.phase }
    var isSourceLost: Bool { !source.hasQuorum }

    func begin(_ configure: (inout EtcdMigrationSpec) -> Void) {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: MigrationPromises.name)
        migration.spec.sourceRef = LocalReference(name: "old")
        migration.spec.destinationRef = LocalReference(name: "new")
        // Each risk has its own lives in ``RetirementSimulationTests``.
        migration.spec.acceptedRisks = [.leasesWithoutGateway, .sourceWritable, .noWayBack]
        configure(&migration.spec)
        // The clients of a gateway without TLS have no certificates, so their user does what `GatewayWithoutTLS` advises.
        if !simulator.store.gateways.all.isEmpty, new.record == nil,
            migration.spec.method.restoresDestination || migration.spec.destination != nil,
            let record = old.record, SourceSettings(of: record).spec.tls == nil
        {
            migration.spec.destination = migration.spec.destination ?? MigrationDestination()
            migration.spec.destination?.without.append("tls")
        }
        migration.applyDefaults()
        life.require(migration.validate().isEmpty, .modelled, "the migration is invalid: \(migration.validate())")
        simulator.store.migrations.create(migration)
        let (spec, cutover) = (migration.spec, migration.spec.cutover)
        life.note(
            "USER migrates: \(spec.method), \(cutover.mode), freeze \(cutover.freeze ?? .alarm), \(cutover.source)")
    }

    // MARK: Time

    /// Lets a second pass, or the time for which the controller is down.
    func tick() {
        moveClients()
        // The health inspection of the source, which passes on the freezes that it sees.
        if !source.state.alarms.isEmpty, controller.isRunning, let record = old.record, life.chance(40) {
            _ = controller.clusters.observer(of: record).observe(record)
        }
        simulator.run(for: max(.seconds(1), controller.startTime - life.now - .seconds(3)))
    }

    /// Runs without further faults until something is true.
    func run(until isDone: () -> Bool) {
        let isReached = simulator.run(atMost: 400) {
            moveClients()
            return isDone()
        }
        life.require(isReached, .converges, "the migration stays \(String(describing: migration?.status.message))")
    }

    private func moveClients() {
        let isStopped = migration?.spec.cutover.freeze == MigrationFreeze.none && [.opening, .cutOver].contains(phase)
        let chance = isStopped ? 0 : directWrites
        if !old.clients.clusters.isEmpty {
            old.clients.writeChance = chance
        } else if source.hasQuorum, life.chance(chance) {
            old.clients.write(to: source)
        }
    }

    // MARK: Faults

    func beginFaults() {
        controller.mishaps = ControllerModel.Mishaps(kills: 1, lostAnswers: 1, lostWrites: 3)
        controller.migrations.hasFaults = true
        controller.migrations.loop.longestRest = .seconds(3)
        controller.gateways.lostOrders = 2
    }

    /// Cuts off all members of a cluster from each other, or connects them again.
    func set(_ cluster: SimulatedCluster, isLost: Bool) {
        let homes = cluster.homes.filter { $0.isIsolated != isLost }
        guard !homes.isEmpty else { return }
        if isLost {
            life.count(cluster === old ? "source lost" : "destination lost", "FAULT \(cluster.name) does not answer")
        } else {
            life.note("\(cluster.name) answers again")
        }
        for home in homes { home.isIsolated = isLost }
        simulator.world.connect()
        controller.endRest()
    }

    /// Lets lost clusters and instances of gateways return, now and then.
    func heal() {
        if life.chance(15) { set(old, isLost: false) }
        if life.chance(25) { set(new, isLost: false) }
        for instance in simulator.world.gateways where life.chance(20) { instance.isCutOff = false }
    }

    /// The source compacts a change that the controller has not recorded, as if the watch had been slow.
    func compactSource() {
        guard source.hasQuorum, old.clients.write(to: source) else { return }
        life.note("FAULT the source compacts at revision \(source.state.keys.revision)")
        source.commit { $0.keys.compactRevision = $0.keys.revision }
    }

    // MARK: The user

    func edit(_ what: String, _ change: (inout EtcdMigrationSpec) -> Void) {
        guard migration != nil else { return }
        life.note("USER \(what)")
        simulator.store.migrations.edit(MigrationPromises.name) { change(&$0.spec) }
    }

    func wish(_ goal: MigrationGoal) {
        guard let migration, ![goal, .cancelled, .rolledBack].contains(migration.spec.goal),
            goal != .failedOver || migration.spec.method != .snapshot && !migration.status.phase.isOver
        else { return }
        edit("sets the goal \(goal.rawValue)") { $0.goal = goal }
    }

    func acceptLoss() {
        guard migration?.acceptsLostWrites == false else { return }
        edit("accepts the loss of writes") { $0.acceptedRisks.append(.lostWrites) }
    }

    /// An administrator disarms all alarms of the source.
    func disarm() {
        guard source.hasQuorum, !source.state.alarms.isEmpty else { return }
        life.count("the alarm is disarmed", "FAULT an administrator disarms the alarm of the source")
        promises.wasDisarmed = true
        source.commit { $0.alarms = [] }
    }

    func delete(_ name: String = MigrationPromises.name) {
        life.note("USER deletes \(name)")
        simulator.store.migrations.delete(name)
    }

    func deleteSource() {
        life.note("USER deletes the source's record")
        old.delete()
    }

    // MARK: The end

    /// Ends the faults, and lets the user ask for the end of the migration.
    func finish() {
        life.note("the faults end")
        simulator.faults.end(all: true)
        controller.mishaps = ControllerModel.Mishaps()
        controller.migrations.hasFaults = false
        controller.migrations.loop.longestRest = .seconds(30)
        simulator.gateways.endFaults()
        for cluster in [old, new] { set(cluster, isLost: false) }
        // Otherwise no cut-over behind gateways would find its source unchanged.
        if migration?.spec.cutover.freeze == .gateway { directWrites = 0 }
        if phase?.isOver == false {
            if old.record == nil || old.record?.metadata.deletionTimestamp != nil {
                wish(.cancelled)
            } else if migration?.spec.goal == .migrated {
                edit("asks for the cut-over") { $0.cutover.mode = .automatic }
            }
        }
        run { phase?.isOver != false }
    }

    /// Finishes the migration, and checks what is left.
    func settle() {
        finish()
        // Clients that were forgotten write for a while, and then all rest.
        simulator.run(for: .seconds(5))
        for cluster in [old, new] { cluster.clients.writeChance = 0 }
        simulator.run(atMost: 400) {
            if migration?.isRollbackRefused == true { acceptLoss() }
            return promises.breach == nil
        }
        if let breach = promises.breach { return life.require(false, breach.invariant, breach.detail) }
        checkSuccessor()
    }

    /// The user lifts an alarm that arrived too late for its deleted way back, once the status names it.
    private func liftReportedFreeze() {
        let (alarms, progress) = (controller.migrations.alarms, new.record?.status.conditions[.progressing])
        guard back == nil, let raft = new.raft, progress?.message.contains("has no record here") ?? false else {
            return
        }
        for tag in raft.state.alarms.map(\.memberID) where alarms.late.contains(tag) { alarms.lift(tag, in: raft) }
    }

    /// The cluster that serves in the end reaches its spec, and a destination admits the clients of its source.
    private func checkSuccessor() {
        guard phase == .completed, new.record?.spec.restore != nil, !life.hasFailed else { return }
        let isReached = simulator.run(atMost: 400) {
            liftReportedFreeze()
            return new.gap == nil
        }
        life.require(isReached, .converges, "new: \(new.gap ?? "")")
        guard isReached else { return }
        new.requireWorkingPassword()
        new.requireReachable(like: reach)
    }
}
