import Model
import Testing

@testable import Plans

@Suite struct RestoreSimulationTests {
    @Test func restoredClustersServeOnlyWhatWasVerified() async {
        await Simulation<RestoreScenario>.check(lives: 60, long: 5_000)
    }

    @Test func destinationsKeepTheirCopyAndRaiseTheirRevision() async {
        await Simulation<FillingScenario>.check(lives: 45, long: 4_000)
    }

    @Test func trialRestoresPassOnlyForGoodBackupsAndLeaveNothing() async {
        await Simulation<DrillScenario>.check(lives: 40, long: 2_000)
    }
}

extension Simulator {
    /// Makes the controller unreliable in some lives.
    func disturbRestores() {
        controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 10, 20), lostAnswers: life.either(0, 30), lostWrites: life.either(0, 15))
        controller.restores.failures = life.either(0, 0, 30)
    }

    /// Lets a fault that passes happen to a planned member or its host, whether the member runs or not.
    func strikePlannedMember(of subject: SimulatedCluster? = nil) {
        let subject = subject ?? main
        guard let cluster = subject.record, let member = life.pick(cluster.plannedMembers),
            let host = world.host(member.hostName)
        else { return }
        let kinds = Faults.Kind.allCases.filter {
            !$0.isPermanent && $0 != .fullDatabase && !($0.isOfHost && host.isOwn)
        }
        faults.strike(life.pick(kinds) ?? .crash, host.claim(member.name, of: cluster))
    }

    /// Ends the processes that hang, as a user does when a restore reports that its members do not serve.
    func endHangingProcesses() {
        for home in world.homes where home.process?.hangs ?? false { world.exit(home, .crashing(1)) }
    }

    /// Requires that a restore has failed permanently, and that none of its members runs.
    func requireGivenUp(for reason: String) {
        faults.end(all: true)
        controller.mishaps = ControllerModel.Mishaps()
        run(atMost: 200) {
            endHangingProcesses()
            return main.record?.status.restore?.phase == .failed
        }
        run(steps: 3)
        let status = main.record?.status
        life.require(
            status?.restore?.phase == .failed && status?.conditions[.restored]?.reason == reason, .converges,
            "the restore has not failed with \(reason): \(status?.restore?.message ?? "")")
        life.require(world.homes.allSatisfy { $0.process == nil }, .verified, "a member runs after the restore failed")
        life.require(status?.readyMembers == 0, .verified, "stopped members count as ready")
        life.require(controller.restores.staged.isEmpty, .converges, "the snapshot is still staged")
        life.count("the restore is given up")
    }
}

/// A cluster is made from a backup or a sent snapshot, which may be unusable, while faults happen in every phase.
enum RestoreScenario: Scenario {
    static let expected = [
        "the spec is reached", "phase Proving", "the controller is killed", "the work of a restore fails",
        "a member gets clients without a restart",
    ]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 4))
        // The restored cluster is the main one, although its original comes first.
        let (name, restore) = (simulator.cluster("orders").name, simulator.controller.restores)
        let defect = life.chance(25) ? life.either("BackupMissing", "BackupDamaged", "ProofFailed") : nil
        let bump: Int64? = life.either(nil, 0, 1000)
        let (origin, source) =
            life.chance(25) ? sendSnapshot(with: defect, to: restore) : backUp(with: defect, in: simulator)
        (restore.needsUser, restore.leases) = (life.chance(30), life.either(0, 2))
        restore.isToolFaulty = defect == "ProofFailed"
        simulator.addCluster(name) {
            $0.spec.size = life.either(1, 3, 3)
            $0.spec.restore = origin
            $0.spec.restore?.revisionBump = bump
        }
        simulator.disturbRestores()
        for _ in 0..<life.draw(1...4) {
            simulator.run(steps: life.draw(1...14))
            if life.chance(60) { simulator.strikePlannedMember() }
            if life.chance(15) { simulator.main.edit { $0.spec.paused.toggle() } }
        }
        simulator.main.edit { $0.spec.paused = false }
        restore.failures = 0
        if let defect { return simulator.requireGivenUp(for: defect) }
        simulator.settle(with: simulator.endHangingProcesses)
        guard let keys = simulator.main.raft?.state.keys, let status = simulator.main.record?.status.restore else {
            return
        }
        let wanted = source.raised(by: bump ?? 0)
        life.require(keys.continues(wanted), .writesKept, "the cluster lacks keys of its backup")
        life.require(
            status.revision == wanted.revision && keys.compactRevision == wanted.compactRevision, .revisionsRise,
            "restored revision \(status.revision ?? 0) instead of \(wanted.revision)")
        life.require(restore.staged.isEmpty && status.fence.isEmpty, .converges, "the snapshot or the fence is left")
    }

    private static func sendSnapshot(with defect: String?, to restores: RestoreModel) -> (ClusterRestore, Keyspace) {
        let source = RestoreModel.Source(
            keys: Keyspace(writes: [-3, -2, -1], revision: 4), isDamaged: defect == "BackupDamaged")
        if defect != "BackupMissing" { restores.snapshots["first"] = source }
        var restore = ClusterRestore()
        restore.snapshot = SentSnapshotSpec()
        restore.snapshot?.name = "first"
        restore.snapshot?.size = 100
        return (restore, source.keys)
    }

    /// Makes a cluster, backs it up, and deletes it.
    private static func backUp(with defect: String?, in simulator: Simulator) -> (ClusterRestore, Keyspace) {
        let original = simulator.addCluster("original") { $0.spec.size = 1 }
        original.clients.writeChance = 100
        simulator.run(atMost: 30) { original.gap == nil }
        let backup = User(simulator, of: original).awaitBackup()
        let file = backup.flatMap(simulator.world.file)
        simulator.life.require(file != nil, .converges, "the backup fails")
        if defect == "BackupMissing" { file?.loss = (.gone, simulator.life.now) }
        file?.isDamaged = defect == "BackupDamaged"
        original.delete()
        simulator.run(atMost: 30) { original.record == nil }
        var restore = ClusterRestore()
        restore.backupRef = LocalReference(name: backup?.name ?? "")
        return (restore, file?.keys ?? Keyspace())
    }
}

/// A cluster is filled by a migration that refills it, fails at cut-overs, and ends in any way.
///
/// The migration is only a script of its phases here.
enum FillingScenario: Scenario {
    static let expected = [
        "the spec is reached", "phase Following", "phase Opening", "quarantine", "refill", "event RaisingRevision",
        "killed in Opening", "killed in Starting",
    ]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 4)) { cluster in
            cluster.spec.size = life.either(1, 3, 3)
            cluster.spec.restore = ClusterRestore()
            cluster.spec.restore?.migrationRef = LocalReference(name: "move")
        }
        let script = MigrationScript(simulator)
        simulator.disturbRestores()
        script.refill()
        for _ in 0..<life.draw(1...3) {
            script.run(atMost: life.either(life.draw(1...12), 40)) { script.phase == .ready }
            if life.chance(40) { simulator.strikePlannedMember() }
            if life.chance(50) {
                script.refill()
            } else if script.phase == .ready {
                script.change { $0.status.phase = .opening }
                script.run(atMost: life.draw(1...10)) { false }
                life.count("a cut-over fails", "the cut-over fails")
                script.change { $0.status.phase = .replaying }
            }
        }
        if life.chance(15) {
            script.run(atMost: life.draw(0...10)) { false }
            life.note("USER the migration is cancelled")
            script.change { $0.status.phase = .cancelled }
            return simulator.requireGivenUp(for: "MigrationOver")
        }
        script.end(withFailover: life.chance(70))
    }
}

/// What the reconciler of a migration shows to its destination and does to it.
private final class MigrationScript {
    let restore: RestoreModel
    private let simulator: Simulator

    init(_ simulator: Simulator) {
        (self.simulator, restore) = (simulator, simulator.controller.restores)
        var migration = EtcdMigration()
        migration.spec.destinationRef = LocalReference(name: "orders")
        restore.migration = migration
    }

    private var life: Life { simulator.life }
    private var status: ClusterRestoreStatus { simulator.main.record?.status.restore ?? ClusterRestoreStatus() }
    var phase: MigrationPhase? { restore.migration?.status.phase }

    func change(_ change: (inout EtcdMigration) -> Void) {
        guard var migration = restore.migration else { return }
        change(&migration)
        restore.migration = migration
        life.note("the migration is \(migration.status.phase.rawValue), filling \(migration.status.seeding)")
        simulator.main.wake()
    }

    func refill() {
        life.count("refill")
        change {
            ($0.status.phase, $0.status.seeding, $0.status.recordedAfter) = (.seeding, $0.status.seeding + 1, nil)
        }
    }

    @discardableResult
    func run(atMost steps: Int, until isDone: () -> Bool) -> Bool {
        simulator.run(atMost: steps) {
            replicate()
            return isDone()
        }
    }

    private func write() {
        restore.migrated.writes.append(-restore.migrated.writes.count - 1)
        restore.migrated.revision += 1
    }

    private func replicate() {
        guard let migration = restore.migration, migration.spec.goal != .failedOver else { return }
        if life.chance(30) { write() }
        if phase == .seeding, migration.status.recordedAfter == nil, life.chance(50) {
            change { $0.status.recordedAfter = restore.migrated.revision }
        }
        guard status.seeding == migration.status.seeding, status.phase == .following, apply() else { return }
        if phase == .seeding || phase == .replaying { change { $0.status.phase = .ready } }
    }

    private func apply() -> Bool {
        guard let raft = simulator.main.raft, raft.hasQuorum else { return false }
        if raft.state.keys != restore.migrated { raft.commit { $0.keys = restore.migrated } }
        return true
    }

    /// Completes the migration; in a failover the source has served writes that the destination lacks.
    func end(withFailover isFailover: Bool) {
        let (mishaps, failures) = (simulator.controller.mishaps, restore.failures)
        simulator.faults.end(all: true)
        (simulator.controller.mishaps, restore.failures) = (ControllerModel.Mishaps(), 0)
        func wait(for what: String, _ isDone: () -> Bool) {
            let isReached = run(atMost: 200) {
                simulator.endHangingProcesses()
                return isDone()
            }
            life.require(isReached || life.hasFailed, .converges, "the destination is not \(what): \(status.message)")
        }
        wait(for: "following") { phase == .ready && status.phase == .following }
        (simulator.controller.mishaps, restore.failures) = (mishaps, failures)
        change { ($0.status.phase, $0.spec.goal) = (.opening, isFailover ? .failedOver : .migrated) }
        wait(for: "open") { status.isOpen && apply() }
        let copied = restore.migrated
        if isFailover { for _ in 0..<3 { write() } }
        change { ($0.status.phase, $0.status.frozenRevision) = (.completed, isFailover ? nil : copied.revision) }
        simulator.run(atMost: life.draw(0...25)) {
            if status.phase != .succeeded, life.chance(8) { simulator.strikePlannedMember() }
            return false
        }
        restore.failures = 0
        simulator.settle(with: simulator.endHangingProcesses)
        guard let keys = simulator.main.raft?.state.keys else { return }
        life.require(keys.continues(copied), .writesKept, "the destination lacks keys that it had")
        let isRaised = keys.compactRevision > restore.migrated.revision
        if isRaised { life.count("the revision is raised") }
        life.require(
            isRaised || !isFailover || life.counts["event RevisionNotRaised"] != nil,
            .revisionsRise, "after the failover, clients find revision \(keys.revision) and no warning")
        life.require(!isRaised || isFailover, .revisionsRise, "the revision is raised after a cut-over")
    }
}
