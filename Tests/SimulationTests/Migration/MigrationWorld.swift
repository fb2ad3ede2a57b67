import Model

@testable import Plans

/// A controller that takes the real steps of one migration, with the faults and the user around it.
final class MigrationWorld {
    private let life: Life
    private let world: MigrationClusters
    private let jobs: MigrationJobModel
    private let gateways: MigrationGatewayModel?
    private let method: MigrationMethod
    /// When the next pass is due; nil if the migration is settled.
    private var due: Timestamp?
    private var seesFreeze = false
    private var hasCompleted = false
    private var hasFaults: Bool { jobs.hasFaults }

    init(in life: Life, hasGateways: Bool = false) {
        self.life = life
        world = MigrationClusters(in: life)
        gateways = hasGateways ? MigrationGatewayModel(world) : nil
        jobs = MigrationJobModel(world, gateways: gateways)
        method = life.either(.exact, .exact, .copy, .snapshot)
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move")
        (migration.metadata.uid, migration.metadata.generation) = ("move-uid", 1)
        (migration.spec.sourceRef, migration.spec.destinationRef) = (.init(name: "old"), .init(name: "new"))
        (migration.spec.method, migration.spec.cutover.freeze) = (method, .alarm)
        migration.spec.cutover.mode = life.either(.manual, .automatic, method == .snapshot ? .automatic : .never)
        migration.spec.cutover.source = life.either(.frozen, .frozen, .released)
        if hasGateways, life.chance(60) { migration.spec.cutover.freeze = .gateway }
        world.migration = migration
        world.sourceRecord = Self.cluster("old")
        if method == .copy { world.destinationRecord = Self.cluster("new") }
        due = life.now
        life.note("a migration with method \(method.rawValue) and mode \(migration.spec.cutover.mode.rawValue)")
    }

    private static func cluster(_ name: String) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: name)
        (cluster.metadata.uid, cluster.spec.provider, cluster.status.clusterID) = ("\(name)-uid", .imported, "a")
        return cluster
    }

    // MARK: Time

    /// Lets some time pass, in which clients write, jobs work and both records get their passes.
    func tick(_ time: Duration = .seconds(1), isWriting: Bool = true) {
        life.advance(by: time)
        world.deliverAlarms()
        // Beside gateways, leases expire at the source, and a few clients write to it directly.
        let direct = gateways == nil ? 70 : hasFaults ? 8 : 0
        if isWriting, world.sourceTakesWrites, life.chance(direct) { write() }
        gateways?.tick(isWriting: isWriting)
        if jobs.run() { wake() }
        if world.reconcileDestination() { wake() }
        if !hasFaults || life.chance(25) { observe() }
        life.require(
            world.restore?.phase != .succeeded || hasCompleted, .oneWriter, "the destination serves before the cut-over"
        )
        var passes = 0
        while let time = due, time <= life.now, let migration = world.migration, !life.hasFailed {
            pass(migration)
            passes += 1
            life.require(passes < 30, .converges, "the migration asks for passes without a pause")
            // Clients and jobs may be faster than the next pass.
            if hasFaults, life.chance(20) { break }
        }
        if let source = world.sourceRecord, source.metadata.deletionTimestamp != nil, source.metadata.finalizers.isEmpty
        {
            life.require(!world.isFrozen || world.isFrozenLate, .converges, "the record of a frozen source is removed")
            (world.sourceRecord, world.isSourceUp) = (nil, false)
        }
    }

    private func wake() { due = life.now }

    private func write() {
        world.sourceRevision += Int64(life.draw(1...3))
        guard let migration = world.migration, migration.status.phase == .completed else { return }
        let isReleased =
            !Self.staysFrozen(migration) || migration.spec.goal == .rolledBack
            || migration.metadata.deletionTimestamp != nil || world.sourceRecord?.metadata.deletionTimestamp != nil
        life.require(
            isReleased || migration.status.hasFailedOver, .oneWriter, "the source takes a write after the cut-over")
    }

    private static func staysFrozen(_ migration: EtcdMigration) -> Bool {
        let (cutover, status) = (migration.spec.cutover, migration.status)
        return status.phase == .completed && cutover.freeze == .alarm
            && (cutover.source == .frozen || status.hasFailedOver)
    }

    /// The health inspection of the source.
    private func observe() {
        world.sourceRecord?.status.readyMembers = world.isSourceUp ? 3 : 0
        guard world.isSourceUp else { return }
        world.sourceRecord?.status.revision = world.sourceRevision
        world.sourceRecord?.status.observedTime = life.now
        guard world.isFrozen else { return }
        seesFreeze = true
        wake()
    }

    // MARK: A pass

    private func pass(_ migration: EtcdMigration) {
        let step = MigrationStep.step(migration, facts(of: migration), now: life.now)
        let interruption = hasFaults && life.chance(6) ? life.draw(0...step.effects.count) : nil
        for effect in step.effects.prefix(interruption ?? .max) { perform(effect, for: migration) }
        if let interruption {
            if life.chance(50) { return kill("after \(interruption) of \(step.effects.count) effects") }
            life.count("failed pass", "the pass fails after \(interruption) effects, and the record is not stored")
            due = life.now + .seconds(1)
            return
        }
        for event in step.events { life.count(event.reason, "\(event.reason): \(event.message)") }
        store(step.record, after: migration)
        switch step.next {
        case .again(let time, _): due = life.now + time
        case .settled: due = nil
        case nil: life.require(false, .modelled, "the pass fails: \(String(describing: step.failure))")
        }
    }

    private func facts(of migration: EtcdMigration) -> MigrationFacts {
        var facts = MigrationFacts(
            migration, source: world.sourceRecord, destination: world.destinationRecord, jobs: jobs.read())
        (facts.progress, facts.seesFreeze) = (jobs.progress, seesFreeze)
        if migration.dependsOnGateways { facts.gateways = gateways?.records ?? [] }
        facts.isVerified = jobs.isVerified
        switch MigrationStep.question(migration, facts, now: life.now) {
        case nil, .otherFreeze: break
        case .sourceRevision: facts.confirmedRevision = world.isSourceUp ? world.sourceRevision : nil
        case .destination:
            facts.newDestination = Result {
                try world.requireSource()
                var cluster = Self.cluster("new")
                (cluster.spec.provider, cluster.spec.restore) = (.local, ClusterRestore())
                cluster.spec.restore?.migrationRef = LocalReference(name: "move")
                return cluster
            }
        }
        return facts
    }

    private func perform(_ effect: MigrationEffect, for migration: EtcdMigration) {
        switch effect {
        case .start(let id): jobs.start(id, of: migration)
        case .forget(let name): jobs.forget(name)
        case .forgetJobs: jobs.forget()
        case .forgetProgress: jobs.progress = nil
        case .forgetFreeze, .forgetMigration: seesFreeze = false
        case .create(let cluster):
            life.require(world.destinationRecord == nil, .writesKept, "the destination is created twice")
            world.destinationRecord = cluster
        case .storeWayBack, .deleteWayBack: life.require(false, .modelled, "a way back")
        case .holdSource: world.sourceRecord?.metadata.finalizers = [migration.sourceHold]
        case .releaseSource: world.sourceRecord?.metadata.finalizers = []
        case .removeChanges:
            let last = world.spools[migration.status.seeding]?.upperBound ?? 0
            life.require(
                !migration.status.hasFailedOver || last <= world.copied, .writesKept,
                "the changes up to \(last) are removed, but the destination has only \(world.copied)")
            world.spools = [:]
        case .quarantineChanges:
            life.count("quarantine", "the recorded changes are quarantined")
            world.spools = [:]
        }
    }

    private func store(_ new: EtcdMigration, after old: EtcdMigration) {
        let status = new.status
        world.migration = new
        if status.phase != old.status.phase { gateways?.noteEnd(new) }
        if new.metadata.deletionTimestamp != nil {
            guard new.metadata.finalizers.isEmpty else { return }
            life.count("deleted", "the migration is gone")
            // The health inspection reports an alarm that arrives too late for its migration.
            life.require(!world.isFrozen || world.isFrozenLate, .converges, "the freeze outlives its migration")
            world.migration = nil
        } else if status.phase == .completed, old.status.phase != .completed {
            hasCompleted = true
            life.count(status.hasFailedOver ? "failover" : "cut-over")
            let stated = status.frozenRevision ?? status.applied ?? 0
            life.require(
                world.copied >= stated, .writesKept, "revision \(stated) is stated, but \(world.copied) is copied")
            life.require(
                status.hasFailedOver || world.copied == world.sourceRevision || new.spec.cutover.freeze == .gateway,
                .writesKept,
                "the source is at revision \(world.sourceRevision), and the destination at \(world.copied)")
        } else if !status.phase.isOver, status.lagRevisions == 0 || status.conditions[.synced]?.status == .true {
            life.count("no lag")
            let lag = world.sourceRevision - world.copied
            life.require(
                world.isSourceUp && lag <= (status.lagRevisions ?? -1), .freshEvidence,
                "the lag is \(world.isSourceUp ? "\(lag)" : "unknown"), but \(status.lagRevisions ?? -1) is stated")
        }
    }

    // MARK: Faults and the user

    private func kill(_ when: String) {
        life.count("kill", "the controller is killed \(when)")
        jobs.kill()
        seesFreeze = false
        due = life.now + .seconds(life.either(1, 1, 5, 40))
    }

    /// Lets something go wrong, or the user do something, now and then.
    func disturb() {
        if !world.isSourceUp, world.sourceRecord != nil, life.chance(12) {
            life.note("the source answers again")
            world.isSourceUp = true
        }
        if !world.isDestinationUp, life.chance(25) {
            life.note("the destination answers again")
            world.isDestinationUp = true
        }
        gateways?.disturb()
        let phase = world.migration?.status.phase
        if gateways != nil, phase == .completed, life.chance(6) { wish(.rolledBack) }
        // Without this, so few lives with gateways fail over that a short run may have none.
        if gateways != nil, !world.isSourceUp, method != .snapshot, phase?.isOver == false, life.chance(40) {
            wish(.failedOver)
        }
        // The phases around the freeze are short, and most can go wrong in them.
        // Gateways add faults of their own, and enough lives must still reach the cut-over.
        switch life.draw(0...(phase == .cutOver || phase == .opening ? 70 : 200) * (gateways == nil ? 1 : 3)) {
        case 0...3:
            life.count("source lost", "the source does not answer")
            world.isSourceUp = false
        case 4...5:
            life.note("the destination does not answer")
            world.isDestinationUp = false
        case 6...7: kill("between two passes")
        case 8...9 where world.sourceTakesWrites:
            write()
            life.note("the source compacts at revision \(world.sourceRevision)")
            world.compacted = world.sourceRevision
        case 10: wish(phase == .completed ? .rolledBack : .cancelled)
        case 11:
            life.note("the user deletes the migration")
            world.migration?.metadata.deletionTimestamp = life.now
            wake()
        case 12 where life.chance(40):
            life.note("the user deletes the source's record")
            world.sourceRecord?.metadata.deletionTimestamp = life.now
            wake()
        case 13...30 where !world.isSourceUp || life.chance(5):
            if method != .snapshot, phase?.isOver == false { wish(.failedOver) }
        case 31...50 where world.migration?.spec.cutover.approved == false:
            edit("approves") { $0.cutover.approved = true }
        default: break
        }
    }

    private func wish(_ goal: MigrationGoal) {
        guard let present = world.migration?.spec.goal, ![goal, .cancelled, .rolledBack].contains(present) else {
            return
        }
        edit("sets the goal \(goal.rawValue)") { $0.goal = goal }
    }

    private func edit(_ what: String, _ change: (inout EtcdMigrationSpec) -> Void) {
        guard var migration = world.migration else { return }
        life.note("the user \(what)")
        change(&migration.spec)
        migration.metadata.generation = (migration.metadata.generation ?? 0) + 1
        world.migration = migration
        wake()
    }

    // MARK: The end

    /// Ends the faults, lets the user ask for the end, and checks what is left.
    func settle() {
        life.note("the faults end")
        jobs.hasFaults = false
        gateways?.endFaults()
        (world.isSourceUp, world.isDestinationUp) = (world.sourceRecord != nil, true)
        if world.migration?.status.phase.isOver == false {
            if world.sourceRecord == nil || world.sourceRecord?.metadata.deletionTimestamp != nil {
                wish(.cancelled)
            } else if world.migration?.spec.goal == .migrated {
                edit("asks for the cut-over") { $0.cutover.mode = .automatic }
            }
        }
        for _ in 0..<200 where world.migration?.status.phase.isOver == false && !life.hasFailed {
            tick(world.migration?.status.phase == .cutOver ? .seconds(1) : .seconds(10))
        }
        // All delayed requests arrive, and the source is checked several times.
        for round in 0..<12 where !life.hasFailed { tick(.seconds(31), isWriting: round < 4) }
        checkEnd()
    }

    private func checkEnd() {
        gateways?.checkEnd()
        let isHeld = world.sourceRecord?.metadata.finalizers.isEmpty == false
        guard let migration = world.migration else {
            return life.require(!isHeld, .converges, "the source keeps the finalizer of a deleted migration")
        }
        let (spec, status) = (migration.spec, migration.status)
        life.require(
            status.phase.isOver && migration.metadata.deletionTimestamp == nil, .converges,
            "the migration stays \(status.phase.rawValue): \(status.message)")
        life.require(
            status.phase != .completed || spec.goal != .rolledBack, .converges, "the migration is not rolled back")
        guard world.sourceRecord != nil else { return }
        let staysFrozen = Self.staysFrozen(migration)
        life.require(
            world.isFrozen == staysFrozen, staysFrozen ? .oneWriter : .converges,
            "the source \(world.isFrozen ? "stays" : "is not") frozen")
        life.require(
            isHeld == staysFrozen && migration.isSourceFrozen == staysFrozen, .converges,
            "the records do not show whether the source is frozen")
        guard status.phase == .completed else { return }
        life.require(
            method == .copy || world.restore?.phase == .succeeded, .converges, "the destination does not serve")
        // Later writes to the source are copied, or a condition shows them.
        life.require(
            world.copied == world.sourceRevision
                || status.conditions.contains { $0.reason == "WritesAfterCutover" }
                    && status.lateWrites?.revision == world.sourceRevision,
            .oneWriter, "the source is at revision \(world.sourceRevision), and the destination at \(world.copied)")
    }
}
