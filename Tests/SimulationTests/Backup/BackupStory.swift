import Model

@testable import Plans

/// A cluster with a backup policy, and what users and faults do to its backups.
final class BackupStory: Activity {
    unowned let simulator: Simulator
    private let life: Life
    /// The last due time for which the cluster was woken.
    private var lastDue: Timestamp?

    /// Forms the cluster, and makes the controller unreliable in some lives.
    init(_ policy: BackupPolicy, in simulator: Simulator) {
        (self.simulator, life) = (simulator, simulator.life)
        simulator.add(self)
        simulator.addCluster("orders") { cluster in
            cluster.spec.size = 1
            cluster.spec.backup = policy
            cluster.spec.inspections.health.enabled = false
            cluster.spec.inspections.consistency.enabled = false
            cluster.spec.inspections.checkup.enabled = false
        }
        let lock = life.either(Duration.zero, .seconds(1800))
        for storage in world.storages { storage.lock = lock }
        simulator.run(atMost: 30) { simulator.gap == nil }
        // A life takes hours, in most of which the passes over the cluster find nothing new.
        controller.clusters.loop.longestRest = .seconds(3600)
        controller.clusters.loop.lateness = life.chance(20) ? .zero : policy.period / 2
        controller.mishaps = ControllerModel.Mishaps(kills: life.either(0, 0, 5, 15), lostWrites: life.either(0, 0, 10))
    }

    private var world: World { simulator.world }
    private var controller: ControllerModel { simulator.controller }
    var records: Table<EtcdBackup> { simulator.store.backups }
    var cluster: EtcdCluster { simulator.main.record ?? EtcdCluster() }
    var policy: BackupPolicy { cluster.spec.backup ?? BackupPolicy() }

    // MARK: Time

    /// When the next backup is due; the cluster does not rest beyond that.
    var nextEvent: Timestamp? { cluster.status.backup?.nextTime.flatMap { $0 > life.now ? $0 : nil } }

    func work() {
        guard let due = cluster.status.backup?.nextTime, due <= life.now, due != lastDue else { return }
        lastDue = due
        simulator.main.wake()
    }

    func run(for time: Duration, until isDone: () -> Bool) {
        let end = life.now + time
        while life.now < end, !life.hasFailed, !isDone() { simulator.step(upTo: end) }
    }

    /// Runs until the worst moment for a fault: between a listing and the decision that follows from it.
    func awaitListing(for time: Duration) {
        run(for: time) { controller.backups.retention.listing(of: cluster).isUnderway }
    }

    // MARK: Faults and edits

    func disturb() {
        let present = world.storage(policy.storage)
        let backup = life.chance(60) ? records.all.last : life.pick(records.all)
        switch life.draw(0...14) {
        case 0, 1:
            let storage = life.either(present, present, world.storages[0])
            storage.trouble = life.either(.unavailable, .unavailable, .full)
            endure("the storage \(storage.spec.place) fails or is full") { storage.trouble = nil }
        case 2: isolateMember()
        case 3...6:
            backup.map(harm)
            if life.chance(60) { prune() }
        case 7:
            life.count("other storage", "USER the policy names another storage")
            simulator.main.edit { $0.spec.backup?.storage = world.storages[present === world.storages[0] ? 1 : 0].spec }
        case 8, 9: changePolicy()
        case 10: User(simulator).backUp()
        case 11: if let backup { delete(backup, by: life.either(.retain, .delete)) }
        case 12: prune()
        default: if !controller.backups.logs.outrunRecording(of: cluster) { controller.kill() }
        }
        simulator.main.wake()
    }

    func delete(_ backup: EtcdBackup, by policy: DeletionPolicy) {
        life.note("USER \(backup.name) is deleted with the policy \(policy.rawValue)")
        records.edit(backup.name) { $0.spec.deletionPolicy = policy }
        records.delete(backup.name)
    }

    private func isolateMember() {
        guard let home = simulator.main.homes.first else { return }
        home.isIsolated = true
        world.connect()
        endure("no member serves") { home.isIsolated = false }
        world.connect()
    }

    /// Lets a trouble last for a while, and ends it.
    private func endure(_ trouble: String, end: () -> Void) {
        let time = life.either(.seconds(20), policy.period, policy.period * 1.5)
        life.note("FAULT \(trouble) for \(time)")
        // A new controller must begin its jobs during the trouble.
        if life.chance(40) { controller.kill() }
        let usual = controller.clusters.loop.lateness
        (controller.clusters.loop.lateness, controller.backups.loop.lateness) = (max(usual, time / 12), time / 24)
        simulator.run(for: time)
        (controller.clusters.loop.lateness, controller.backups.loop.lateness) = (usual, .zero)
        end()
    }

    private func changePolicy() {
        let (isPaused, hasLog) = (life.chance(40), life.chance(50))
        simulator.main.edit {
            $0.spec.paused = isPaused
            $0.spec.backup?.suspend = !isPaused && life.chance(40)
            $0.spec.backup?.log = hasLog ? ChangeLogPolicy() : nil
        }
        life.note("USER paused: \(isPaused), suspended: \(policy.suspend), change log: \(hasLog)")
    }

    /// A user keeps only the newest backup, once or from now on.
    func prune() {
        simulator.run(for: life.either(.zero, .seconds(100), .seconds(100), .seconds(100)))
        guard life.chance(50) else { return keepOneBackup() }
        var retention = BackupRetention()
        retention.keepLast = 1
        controller.backups.retention.prune(cluster, keeping: retention)
    }

    func keepOneBackup() {
        life.note("USER the policy keeps one backup")
        simulator.main.edit {
            $0.spec.backup?.retention = BackupRetention()
            $0.spec.backup?.retention.keepLast = 1
            $0.spec.paused = false
        }
    }

    /// Loses, hides or damages the files of a backup.
    func harm(_ backup: EtcdBackup) {
        guard let file = world.file(of: backup), file.isRestorable else { return }
        if let loss = life.either(ModelStorage.File.Loss?.none, nil, .gone, .away, .truncated) {
            life.note("FAULT \(backup.name) is \(loss)")
            file.loss = (loss, life.now)
        } else {
            life.note("FAULT \(backup.name) is damaged")
            file.isDamaged = true
        }
        guard life.chance(file.isDamaged ? 80 : 40) else { return }
        verify(backup)
        guard controller.backups.promises.isKnownDamaged(backup), life.chance(70) else { return }
        file.loss = (.away, life.now)
        verify(backup)
        file.loss = nil
        life.count("damaged returns", "\(backup.name) was missing, and returns with its damage")
        // The hourly check finds it.
        run(for: .seconds(4300)) { records[backup.name]?.status.conditions[.stored]?.reason != "Lost" }
    }

    /// Requests a complete verification, and gives it time.
    private func verify(_ backup: EtcdBackup) {
        records.edit(backup.name) { $0.metadata.annotations[EtcdBackup.verifyAnnotation] = "\(life.serialNumber())" }
        if life.chance(80) { simulator.run(for: .seconds(60)) }
    }

    // MARK: The end

    /// Ends all faults: the next backup is made when it is due, and retention catches up.
    func calm() {
        simulator.main.edit {
            $0.spec.paused = false
            $0.spec.backup?.suspend = false
        }
        for file in world.storages.flatMap(\.files) where file.loss?.kind == .away { file.loss = nil }
        let end = life.now.wholeSeconds
        simulator.settle()
        func hasNewBackup() -> Bool { records.all.contains { $0.finishTime >= end && world.file(of: $0) != nil } }
        // After failures the next attempt waits for up to half an hour.
        run(for: policy.period + .seconds(3600), until: hasNewBackup)
        life.require(hasNewBackup(), .converges, "no backup was made")
        run(for: policy.period + .seconds(3 * 3600)) { isSettled }
        life.require(isSettled, .converges, "the conditions are not True, or old backups stay")
    }

    private var isSettled: Bool {
        let (conditions, retention) = (cluster.status.conditions, policy.retention)
        let scheduled = records.all.filter { $0.metadata.labels[EtcdBackup.scheduledLabel] != nil }
        // Locks keep the backups of the last half hour.
        let old = scheduled.count { $0.status.phase == .succeeded && life.now - $0.finishTime > .seconds(2400) }
        return conditions[.backupReady]?.status == .true && (policy.log == nil || conditions[.logged]?.status == .true)
            && old <= retention.keepLast + retention.hourly
            && records.all.allSatisfy { $0.metadata.deletionTimestamp == nil }
    }
}
