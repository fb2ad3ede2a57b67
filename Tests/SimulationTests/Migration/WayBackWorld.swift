import Model

@testable import Plans

/// A controller that takes the real steps of a migration from its cut-over on, and of its way back.
final class WayBackWorld {
    private static let (first, second) = ("move", "move-back")
    /// The shortest time to live of a lease.
    private static let timeToLive = Duration.seconds(20)

    private let life: Life
    private let world: WayBackClusters
    private var jobs: [String: MigrationJobModel] = [:]
    private var due: [String: Timestamp] = [:]
    /// Until when forgotten clients send writes to the old source.
    private var lateUntil: Timestamp
    /// When the controller was last down for long.
    private var outage: Timestamp?

    private var migration: EtcdMigration? { world.records[Self.first] }

    init(in life: Life) {
        (self.life, world) = (life, WayBackClusters(in: life))
        lateUntil = life.now + .seconds(life.either(0, 3, 20))
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: Self.first)
        (migration.metadata.uid, migration.metadata.generation) = ("move-uid", 1)
        migration.metadata.finalizers = [EtcdMigration.finalizer]
        (migration.spec.sourceRef, migration.spec.destinationRef) = (.init(name: "old"), .init(name: "new"))
        (migration.spec.wayBack, migration.spec.cutover.mode) = (true, .automatic)
        migration.spec.rollbackWindow = .seconds(life.either(40, 86400, 86400))
        migration.applyDefaults()
        (migration.status.phase, migration.status.sourceClusterID) = (.cutOver, "old")
        migration.noteFreeze(at: life.now)
        // The first cut-over has its own simulation.
        world.old.alarms = [Self.first]
        world.old.record?.metadata.finalizers = [migration.sourceHold]
        world.records[Self.first] = migration
        for name in [Self.first, Self.second] {
            let model = MigrationJobModel(MigrationClusters(in: life), gateways: nil)
            model.otherWork = { [unowned world, unowned model] in world.work($0, $1, model) }
            jobs[name] = model
        }
        var proof = MigrationProof()
        (proof.verdict, proof.time) = (.equal, life.now)
        pass(migration, isSafe: true) { $0.cutover = .done(.cutOver(revision: 1, pause: .seconds(1), proof)) }
    }

    // MARK: Time

    /// Lets some time pass, in which clients write, jobs work and both records get their passes.
    func tick(_ time: Duration = .seconds(1)) {
        life.advance(by: time)
        if life.now < lateUntil { world.write(to: world.old) }
        if let migration, life.chance(70) {
            world.write(to: migration.status.phase == .rolledBack ? world.old : world.new)
        }
        for name in [Self.first, Self.second] where jobs[name]?.run() == true { due[name] = life.now }
        expireLeases()
        for round in 0..<30 where !life.hasFailed {
            let waiting = [Self.first, Self.second].filter { due[$0].map { $0 <= life.now } ?? false }
            guard let name = waiting.count > 1 ? life.either(Self.first, Self.second) : waiting.first else { break }
            if let record = world.records[name] { pass(record) } else { due[name] = nil }
            life.require(round < 29, .converges, "the migrations ask for passes without a pause")
            if world.hasFaults, life.chance(10) { break }
        }
        if let record = world.old.record, record.metadata.deletionTimestamp != nil, record.metadata.finalizers.isEmpty {
            life.require(world.old.alarms.isEmpty, .converges, "the record of a frozen source is removed")
            (world.old.record, world.old.isUp) = (nil, false)
        }
    }

    private func expireLeases() {
        guard life.now - world.renewal > Self.timeToLive, let migration, migration.metadata.deletionTimestamp == nil,
            [.waiting, .inStep, .notInStep].contains(migration.status.wayBack?.state), world.old.isUp,
            let back = world.records[Self.second], !back.status.phase.isOver, back.metadata.deletionTimestamp == nil
        else { return }
        life.count("expiry", "a lease expires at the old source")
        life.require(outage.map { life.now - $0 < Self.timeToLive } ?? false, .writesKept, "no job renews the leases")
        world.renewal = life.now
        world.write(to: world.old)
    }

    // MARK: A pass

    private func pass(
        _ record: EtcdMigration, isSafe: Bool = false, _ change: (inout MigrationFacts) -> Void = { _ in }
    ) {
        let (name, (from, to)) = (record.metadata.name, world.ends(of: record))
        guard let model = jobs[name] else { return }
        var facts = MigrationFacts(record, source: from.record, destination: to.record, jobs: model.read())
        (facts.progress, facts.isVerified) = (model.progress, life.chance(70))
        facts.partner = world.records[name == Self.first ? Self.second : Self.first]
        facts.confirmedRevision = from.isUp ? from.revision : nil
        change(&facts)
        let step = MigrationStep.step(record, facts, now: life.now)
        let interruption = world.hasFaults && !isSafe && life.chance(4) ? life.draw(0...step.effects.count) : nil
        for effect in step.effects.prefix(interruption ?? .max) { perform(effect, for: record, model) }
        if let interruption {
            if life.chance(40) { return kill("after \(interruption) of \(step.effects.count) effects") }
            life.count("failed pass", "the pass of \(name) fails, and the record is not stored")
            return due[name] = life.now + .seconds(1)
        }
        for event in step.events { life.count(event.reason, "\(name): \(event.reason): \(event.message)") }
        if case .again(let time, _) = step.next { due[name] = life.now + time } else { due[name] = nil }
        store(step.record, after: record)
    }

    private func perform(_ effect: MigrationEffect, for record: EtcdMigration, _ model: MigrationJobModel) {
        let from = world.ends(of: record).from
        switch effect {
        case .start(let id): model.start(id, of: record)
        case .forget(let name): model.forget(name)
        case .forgetJobs: model.forget()
        case .forgetProgress: model.progress = nil
        case .holdSource: from.record?.metadata.finalizers = [record.sourceHold]
        case .releaseSource: from.record?.metadata.finalizers = []
        case .storeWayBack(var back):
            if back.metadata.uid.isEmpty { back.metadata.uid = "back-uid" }
            back.metadata.generation = (back.metadata.generation ?? 0) + 1
            life.require(back.validate().isEmpty, .modelled, "the way back is invalid: \(back.validate())")
            (world.records[Self.second], due[Self.second]) = (back, life.now)
        case .deleteWayBack: delete(Self.second)
        case .create: life.require(false, .writesKept, "a cluster is created")
        case .forgetFreeze, .forgetMigration, .removeChanges, .quarantineChanges: break
        }
    }

    private func delete(_ name: String) {
        guard var record = world.records[name], record.metadata.deletionTimestamp == nil else { return }
        record.metadata.deletionTimestamp = life.now
        world.records[name] = record.metadata.finalizers.isEmpty ? nil : record
        (due[Self.first], due[Self.second]) = (life.now, life.now)
    }

    private func store(_ new: EtcdMigration, after old: EtcdMigration) {
        let (name, status) = (new.metadata.name, new.status)
        let isGone = new.metadata.deletionTimestamp != nil && new.metadata.finalizers.isEmpty
        world.records[name] = isGone ? nil : new
        guard name == Self.first else {
            if isGone || status.phase != old.status.phase || status.conditions != old.status.conditions {
                due[Self.first] = life.now
            }
            guard status.phase == .completed, old.status.phase != .completed else { return }
            // Clients of the old source may already have found it.
            return life.require(world.common == world.new.revision, .writesKept, "the rollback loses writes")
        }
        if status.freezeTime != old.status.freezeTime { due[Self.second] = life.now }
        if isGone { life.count("deleted") }
        if let state = status.wayBack?.state, state != old.status.wayBack?.state { life.count(state.rawValue) }
        guard status.phase == .rolledBack, old.status.phase != .rolledBack else { return }
        if status.wayBack?.state != .returned { life.count("lossy rollback") }
        life.require(
            world.common == world.new.revision || !new.spec.wayBack, .writesKept,
            "the rollback loses writes without a confirmation")
    }

    // MARK: Faults and the user

    private func kill(_ when: String) {
        life.count("kill", "the controller is killed \(when)")
        for name in [Self.first, Self.second] { jobs[name]?.kill() }
        let start = life.now + .seconds(life.either(1, 1, 1, 5, 30))
        // A series of restarts is an outage too.
        (due[Self.first], due[Self.second], outage) = (start, start, start)
    }

    /// Lets something go wrong, or the user do something, now and then.
    func disturb() {
        for cluster in [world.old, world.new] where cluster.record != nil && life.chance(25) { cluster.isUp = true }
        switch life.draw(0...(world.records[Self.second]?.status.phase == .cutOver ? 100 : 300)) {
        case 0...5:
            life.count("cluster lost")
            life.either(world.old, world.new).isUp = false
        case 6...8: kill("between two passes")
        case 9...10:
            life.note("a forgotten client writes to the old source")
            world.write(to: world.old)
        case 11: delete(Self.first)
        case 12: delete(Self.second)
        case 13 where migration?.status.phase == .completed:
            life.note("the user deletes the old source")
            world.old.record?.metadata.deletionTimestamp = life.now
            due[Self.first] = life.now
        case 14: edit("ends the way back") { $0.wayBack = false }
        case 15: edit("rolls back with loss") { ($0.goal, $0.wayBack) = (.rolledBack, false) }
        case 16...17 where migration?.spec.wayBack == true: edit("withdraws the rollback") { $0.goal = .migrated }
        case 18...32: edit("rolls back") { $0.goal = .rolledBack }
        default: break
        }
    }

    private func edit(_ what: String, _ change: (inout EtcdMigrationSpec) -> Void) {
        guard var migration, migration.status.phase == .completed else { return }
        life.note("the user \(what)")
        change(&migration.spec)
        migration.metadata.generation = (migration.metadata.generation ?? 0) + 1
        (world.records[Self.first], due[Self.first]) = (migration, life.now)
    }

    // MARK: The end

    /// Ends the faults and checks what is left.
    func settle() {
        life.note("the faults end")
        world.hasFaults = false
        for name in [Self.first, Self.second] { jobs[name]?.hasFaults = false }
        (world.old.isUp, world.new.isUp) = (world.old.record != nil, true)
        for _ in 0..<100 where !life.hasFailed {
            tick(.seconds(world.records[Self.second]?.status.phase == .cutOver ? 1 : 8))
        }
        let back = world.records[Self.second]
        guard let migration else {
            return life.require(
                back == nil && world.old.alarms.isEmpty && world.new.alarms.isEmpty, .converges,
                "a freeze or the way back outlives the migration")
        }
        let (status, state) = (migration.status, migration.status.wayBack?.state)
        life.require(migration.metadata.deletionTimestamp == nil, .converges, "the migration is not deleted")
        life.require(back?.metadata.deletionTimestamp == nil, .converges, "the way back is not deleted")
        guard status.phase == .completed else {
            life.require(world.old.alarms.isEmpty, .converges, "the source is frozen after the rollback")
            return life.require(
                world.new.alarms.isEmpty == (state != .returned || back == nil), .oneWriter,
                "the destination is \(world.new.alarms.isEmpty ? "not " : "")frozen after the rollback")
        }
        life.require(world.new.alarms.isEmpty, .converges, "the destination is frozen")
        guard state == .broken || state == .ended else {
            return life.require(
                state == .inStep && migration.spec.goal == .migrated && world.old.history == world.new.history,
                .converges, "the way back stays \(String(describing: status.wayBack))")
        }
        life.require(back == nil, .converges, "the way back stays")
        life.require(migration.spec.goal != .rolledBack || migration.spec.wayBack, .converges, "no rollback")
        guard world.old.record != nil else { return }
        life.require(!world.old.alarms.isEmpty, .oneWriter, "the old source is not frozen again")
        life.require(
            world.old.revision == world.common || status.conditions[.sourceFrozen]?.reason == "WritesAfterCutover",
            .oneWriter, "writes to the old source are not reported")
    }
}
