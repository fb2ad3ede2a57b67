import Model

@testable import Plans

/// The loop of migrations around the real ``MigrationStep``, like `MigrationReconciler` with its reader and executor.
final class MigrationModel: Activity {
    /// The recorded changes of one filling: those after `base`, which lead to `keys`.
    struct Spool {
        let base: Int64
        var keys: Keyspace
    }

    private(set) lazy var loop = controller.addLoop(over: store.migrations) { [unowned self] in try reconcile(&$0) }
    let alarms: FreezeAlarms
    /// Whether jobs are slow, and their answers are lost.
    var hasFaults = false
    /// By the uid of the migration and the filling; they are on the controller's disk.
    var spools: [String: [Int64: Spool]] = [:]
    /// The source's revision that method Copy has reached, by the uid of the migration; the destination stores it.
    var checkpoints: [String: Int64] = [:]
    /// By the name of the cluster; only ``LockClients`` have leases.
    var lessors: [String: Lessor] = [:]
    /// The leases that clients have renewed through a gateway.
    var gatewayLeases: Set<Int64> = []
    /// Whether the job for the leases does its work.
    var bridgesLeases = true
    /// Gets the result of each pass that has not failed.
    var didPass: (EtcdMigration) -> Void = { _ in }
    /// Is called before recorded changes are removed permanently.
    var willRemoveChanges: (EtcdMigration) -> Void = { _ in }
    /// Is called when a cut-over has compared the leases of both clusters.
    var didCompare: (EtcdMigration) -> Void = { _ in }

    private unowned let controller: ControllerModel
    private var boards: [MigrationJobs] = []
    private var seenFreezes: Set<MemberID> = []

    private var store: RecordStore { controller.store }
    private var life: Life { controller.life }

    init(_ controller: ControllerModel) {
        self.controller = controller
        alarms = FreezeAlarms(in: controller.life)
        loop.isQuiet = Self.isQuiet
        loop.longestRest = .seconds(3)
        controller.add(self)
        controller.onKill { [unowned self] in
            for board in boards { board.kill() }
            seenFreezes = []
        }
        followRelatedRecords()
    }

    /// The wake-ups of `ControllerLoops`.
    private func followRelatedRecords() {
        controller.clusters.loop.follow(store.migrations) { old, new in
            let (before, after) = (old?.status, new?.status)
            let isSame =
                before?.phase == after?.phase && before?.seeding == after?.seeding
                && before?.recordedAfter == after?.recordedAfter
            return isSame ? [] : [(new ?? old)?.spec.destinationRef.name ?? ""]
        }
        loop.follow(store.clusters) { [store] old, new in
            guard let cluster = new ?? old else { return [] }
            let (before, after) = (old?.status, new?.status)
            let hasProgressed =
                before?.phase != after?.phase || before?.restore?.phase != after?.restore?.phase
                || before?.restore?.isOpen != after?.restore?.isOpen
            let isLeaving = old?.metadata.deletionTimestamp != new?.metadata.deletionTimestamp
            return store.migrations.all.filter {
                hasProgressed && cluster.spec.restore?.migrationRef?.name == $0.metadata.name
                    || isLeaving
                        && [$0.spec.sourceRef.name, $0.spec.destinationRef.name].contains(cluster.metadata.name)
            }.map(\.metadata.name)
        }
        loop.follow(store.migrations) { old, new in
            let (before, after) = (old?.status, new?.status)
            guard let first = (new ?? old)?.spec.reverses?.name else {
                return before?.freezeTime == after?.freezeTime ? [] : [after?.wayBack?.migration ?? ""]
            }
            let isSame =
                before?.phase == after?.phase && before?.conditions == after?.conditions
                && before?.message == after?.message && before?.gateways == after?.gateways
            return isSame ? [] : [first]
        }
    }

    private static func isQuiet(_ migration: EtcdMigration, since base: EtcdMigration) -> Bool {
        let (new, old) = (migration.status, base.status)
        return new.phase == old.phase && new.freezeTime == old.freezeTime && new.seeding == old.seeding
            && new.recordedAfter == old.recordedAfter && new.proof == old.proof && new.failures == old.failures
            && new.cutoverFailures == old.cutoverFailures && new.frozenRevision == old.frozenRevision
            && new.gateways == old.gateways && new.wayBack?.state == old.wayBack?.state
            && new.wayBack?.closeTime == old.wayBack?.closeTime && new.lateWrites == old.lateWrites
            && new.retiredCluster == old.retiredCluster && new.raiseTo == old.raiseTo
            && new.rollbackLoss?.writes == old.rollbackLoss?.writes
            && new.rollback == old.rollback && new.freezeState == old.freezeState
            && new.leases == old.leases && new.conditions[.sourceServes] == old.conditions[.sourceServes]
            && migration.metadata.finalizers == base.metadata.finalizers
    }

    // MARK: What is only in memory

    func jobs(of migration: EtcdMigration) -> MigrationJobs {
        for board in boards where board.owner.uid == migration.metadata.uid { return board }
        let board = MigrationJobs(of: migration.metadata, in: life) { [unowned self] in hasFaults }
        boards.append(board)
        return board
    }

    func carriedLeases(at cluster: String) -> Set<Int64> {
        Set(boards.compactMap(\.leases).filter { $0.serving == cluster }.flatMap(\.carriedIDs))
    }

    /// Wakes the migrations whose freezes an observation of a cluster has seen.
    func note(freezes: Set<MemberID>) {
        for migration in store.migrations.all where freezes.contains(migration.freezeTag) {
            seenFreezes.insert(migration.freezeTag)
            loop.wake(migration.metadata.name)
        }
    }

    var nextEvent: Timestamp? { boards.reduce(nil) { earlier($0, $1.nextEvent) } }

    func work() {
        for board in boards where board.run() { loop.wake(board.owner.name) }
    }

    // MARK: A pass

    private func reconcile(_ migration: inout EtcdMigration) throws -> Outcome {
        var now = life.now
        let outcome = try controller.run(MigrationStep.self, &migration, &now) { effect in
            if case .read = effect { true } else { false }
        } facts: { migration, _ in
            facts(of: migration)
        } perform: { effect, migration, facts in
            if case .read(let reading) = effect { return read(reading, of: migration, into: &facts) }
            try perform(effect, for: migration)
            try controller.answer()
        }
        didPass(migration)
        return outcome ?? .settled
    }

    private func facts(of migration: EtcdMigration) -> MigrationFacts {
        guard migration.metadata.finalizers.contains(EtcdMigration.finalizer) else { return MigrationFacts() }
        let (jobs, work) = (jobs(of: migration), MigrationWork(migration, controller))
        var facts = MigrationFacts(
            migration, source: work.sourceRecord, destination: work.destinationRecord, jobs: jobs.states)
        facts.progress = jobs.progress
        facts.leases = jobs.leases
        facts.seesFreeze = seenFreezes.contains(migration.freezeTag)
        facts.isVerified = jobs.verified.contains(work.verificationID)
        facts.survey = jobs.survey
        facts.oldSource = jobs.oldSource
        if let name = migration.spec.reverses?.name ?? migration.status.wayBack.map({ _ in migration.wayBackName }) {
            facts.partner = store.migrations[name]
        }
        if migration.dependsOnGateways { facts.gateways = store.gateways.all }
        return facts
    }

    private func read(_ reading: MigrationFacts.Reading, of migration: EtcdMigration, into facts: inout MigrationFacts)
    {
        let work = MigrationWork(migration, controller)
        switch reading {
        case .otherFreeze: facts.otherFreeze = migration.otherFreeze(among: store.migrations.all)
        case .sourceRevision: facts.confirmedRevision = try? work.source().keys().revision
        case .destination:
            facts.newDestination = Result {
                let source = try work.source()
                return try migration.newDestination(
                    like: SourceSettings(of: source.record), size: source.raft.voters.count,
                    version: source.record.spec.version ?? source.record.status.version)
            }
        }
    }

    private func perform(_ effect: MigrationEffect, for migration: EtcdMigration) throws {
        let (jobs, source) = (jobs(of: migration), migration.spec.sourceRef.name)
        switch effect {
        case .read: break
        case .start(let id): jobs.start(id, MigrationWork(migration, controller).job(id.kind))
        case .forget(let id): jobs.forget(id)
        case .forgetJobs: jobs.forget()
        case .forgetProgress: jobs.progress = nil
        case .forgetFreeze, .forgetMigration: seenFreezes.remove(migration.freezeTag)
        case .create(let cluster):
            let isForward = migration.spec.reverses == nil
            life.require(store.clusters.create(cluster) != nil && isForward, .writesKept, "a cluster is created twice")
        case .storeWayBack(let back) where back.metadata.uid.isEmpty:
            life.require(back.validate().isEmpty, .modelled, "the way back is invalid: \(back.validate())")
            store.migrations.create(back)
        case .storeWayBack(let back):
            life.require(back.validate().isEmpty, .modelled, "the way back is invalid: \(back.validate())")
            store.migrations.edit(back.metadata.name) { $0.spec = back.spec }
        case .deleteWayBack(let back): store.migrations.delete(back.metadata.name)
        case .holdSource:
            guard let record = store.clusters[source], migration.mustHold(record) else { return }
            guard record.metadata.deletionTimestamp == nil else { throw ModelError("the source is being deleted") }
            store.clusters.edit(source) { $0.metadata.finalizers.append(migration.sourceHold) }
        case .releaseSource:
            store.clusters.edit(source) { $0.metadata.finalizers.removeAll { $0 == migration.sourceHold } }
        case .holdDestination:
            let isLocal = store.clusters[migration.spec.destinationRef.name].map(migration.mustHold) != true
            // The destination of a way back is never rolled back here, and all others are Local.
            life.require(isLocal, .modelled, "the finalizer on a destination")
        case .releaseDestination:
            let raft = store.clusters[migration.spec.destinationRef.name].flatMap(controller.world.raft(of:))
            guard !migration.hasRetiredDestination, raft?.isFrozen(by: migration.rollbackTag) == true,
                !alarms.late.contains(migration.rollbackTag)
            else { return }
            life.require(migration.status.rollback?.frozenRevision == nil, .converges, "a known freeze is left behind")
            alarms.abandon(migration.rollbackTag)
        case .removeChanges:
            willRemoveChanges(migration)
            spools[migration.metadata.uid] = nil
        case .quarantineChanges:
            life.count("changes are quarantined", "the recorded changes are quarantined")
            spools[migration.metadata.uid] = nil
        }
    }
}
