import Model
import Plans
import Testing

@Suite struct BackupSimulationTests {
    @Test func lives() async { await Simulation<BackupScenario>.check(lives: 200, long: 25_000) }
}

/// A cluster is backed up while its storages, its members and its controller fail, and users change their minds.
private enum BackupScenario: Scenario {
    static let expected = [
        "kill", "BackupSucceeded", "BackupRetried", "BackupFailed", "BackupLost", "pruned", "kept", "recording",
        "LogInterrupted", "BackupReady BackupFailed", "damaged returns",
    ]

    static func live(_ life: Life) {
        let world = BackupWorld(life)
        var policy = BackupPolicy()
        policy.interval = life.either(.seconds(600), .seconds(1800), .seconds(3 * 3600), nil)
        if policy.interval == nil { policy.schedule = "15 * * * *" }
        policy.jitter = .seconds(life.either(0, 300))
        policy.retention.keepLast = life.either(1, 1, 2)
        policy.retention.hourly = life.either(0, 0, 2)
        if life.chance(40) { policy.log = ChangeLogPolicy() }
        world.cluster.spec.backup = policy
        world.killChance = life.either(0, 3, 10)
        for _ in 0..<life.draw(1...4) {
            world.run(until: life.now + life.either(.milliseconds(100), world.period / 3, world.period))
            disturb(world, life)
        }
        calm(world, life)
    }

    private static func disturb(_ world: BackupWorld, _ life: Life) {
        let present = world.storage(world.policy.storage)
        let entry = life.chance(60) ? world.entries.last : life.pick(world.entries)
        switch life.draw(0...11) {
        case 0, 1:
            let storage = life.either(present, present, world.storages[0])
            storage.trouble = life.either(.unavailable, .unavailable, .full)
            endure(world, "the storage \(storage.spec.place) fails or is full", life) { storage.trouble = nil }
        case 2:
            world.isClusterDown = true
            endure(world, "no member serves", life) { world.isClusterDown = false }
        case 3, 4, 5: entry.map { harm($0, world, life) }
        case 6:
            world.cluster.spec.backup?.storage = world.storages[present === world.storages[0] ? 1 : 0].spec
            life.count("other storage", "the policy names another storage")
        case 7:
            let (isPaused, hasLog) = (life.chance(30), life.chance(50))
            world.cluster.spec.paused = isPaused
            world.cluster.spec.backup?.suspend = !isPaused && life.chance(40)
            world.cluster.spec.backup?.log = hasLog ? ChangeLogPolicy() : nil
            life.note("paused: \(isPaused), suspended: \(world.policy.suspend), change log: \(hasLog)")
        case 8:
            var backup = EtcdBackup()
            backup.metadata = ObjectMeta(name: "by-hand-\(life.draw(0...99))", namespace: "default")
            backup.spec.clusterRef = LocalReference(name: "orders")
            world.create(backup)
        case 9:
            entry?.record.spec.deletionPolicy = life.either(.retain, .delete)
            life.note("a user deletes \(entry?.record.name ?? "nothing")")
            entry.map(world.delete)
        case 10 where world.recording?.state.isUnderway ?? false:
            life.note("etcd compacts changes that were not recorded")
            world.recording?.state = .failed(BackupFailure(.compacted, "the revision is compacted"))
            world.recording?.nextTime = nil
        default: world.kill()
        }
        world.wakeCluster()
    }

    /// Lets a trouble last for a while, and ends it.
    private static func endure(_ world: BackupWorld, _ trouble: String, _ life: Life, end: () -> Void) {
        let time = life.either(.seconds(20), world.period, world.period * 1.5)
        life.note("\(trouble) for \(time)")
        world.lateness = time / 24
        world.run(until: life.now + time)
        world.lateness = .zero
        end()
    }

    /// Loses, hides or damages the files of a backup.
    private static func harm(_ entry: BackupWorld.Entry, _ world: BackupWorld, _ life: Life) {
        let storage = world.storage(entry.record.status.storage)
        guard let index = storage.files.firstIndex(where: { $0.figures.name == entry.storedName }),
            !storage.files[index].isDamaged, !storage.files[index].isAway
        else { return }
        switch life.draw(0...2) {
        case 0:
            life.note("\(entry.record.name) is lost")
            storage.files.remove(at: index)
        case 1:
            life.note("\(entry.record.name) is missing for now")
            storage.files[index].isAway = true
        default:
            life.note("\(entry.record.name) is damaged")
            storage.files[index].isDamaged = true
        }
        guard life.chance(60) else { return }
        verify(entry, world, life)
        guard entry.isKnownDamaged else { return }
        func hide(_ isAway: Bool) {
            for index in storage.files.indices where storage.files[index].figures.name == entry.storedName {
                storage.files[index].isAway = isAway
            }
        }
        hide(true)
        verify(entry, world, life)
        hide(false)
        life.count("damaged returns", "\(entry.record.name) was missing, and returns with its damage")
        // The hourly check finds it.
        world.run(until: life.now + .seconds(4300))
    }

    /// Requests a complete verification, and gives it time.
    private static func verify(_ entry: BackupWorld.Entry, _ world: BackupWorld, _ life: Life) {
        entry.record.metadata.annotations[EtcdBackup.verifyAnnotation] = "\(life.number())"
        entry.nextPass = life.now
        if life.chance(80) { world.run(until: life.now + .seconds(60)) }
    }

    /// Ends all faults: the next backup is made when it is due, and retention catches up.
    private static func calm(_ world: BackupWorld, _ life: Life) {
        life.note("the faults end")
        world.killChance = 0
        world.cluster.spec.paused = false
        world.cluster.spec.backup?.suspend = false
        for storage in world.storages {
            for index in storage.files.indices { storage.files[index].isAway = false }
        }
        world.wakeCluster()
        let end = life.now
        func hasNewBackup() -> Bool {
            world.entries.contains { $0.record.finishTime >= end.wholeSeconds && world.file(of: $0) != nil }
        }
        // After failures the next attempt waits for up to half an hour.
        world.run(until: end + world.period + .seconds(3600), isDone: hasNewBackup)
        life.require(hasNewBackup(), .converges, "no backup was made")
        func isSettled() -> Bool {
            let (conditions, retention) = (world.cluster.status.conditions, world.policy.retention)
            let records = world.entries.map(\.record).filter { $0.metadata.labels[EtcdBackup.scheduledLabel] != nil }
            // Locks keep the backups of the last half hour.
            let old = records.count { $0.status.phase == .succeeded && life.now - $0.finishTime > .seconds(2400) }
            return conditions[.backupReady]?.status == .true
                && (world.policy.log == nil || conditions[.logged]?.status == .true)
                && old <= retention.keepLast + retention.hourly
                && world.entries.allSatisfy { $0.record.metadata.deletionTimestamp == nil }
        }
        if !isSettled() { world.run(until: life.now + world.period + .seconds(3 * 3600), isDone: isSettled) }
        life.require(isSettled(), .converges, "the conditions are not True, or old backups stay")
    }
}
