import Model
import Testing

@testable import Plans

@Suite struct BackupSimulationTests {
    @Test func theNextBackupIsMadeAndOldOnesGo() async {
        await Simulation<BackupScenario>.check(lives: 50, long: 2_500)
    }

    @Test func aRestorableBackupRemains() async {
        await Simulation<RetentionScenario>.check(lives: 100, long: 5_000)
    }
}

/// A cluster is backed up while its storages, its members and its controller fail, and users change their minds.
private enum BackupScenario: Scenario {
    static let expected = [
        "the controller is killed", "event BackupSucceeded", "event BackupRetried", "event BackupFailed", "pruned",
        "kept", "recording", "event LogInterrupted", "BackupReady BackupFailed",
    ]

    static func live(_ life: Life) {
        var policy = BackupPolicy()
        policy.interval = life.either(.seconds(600), .seconds(1800), .seconds(3 * 3600), nil)
        if policy.interval == nil { policy.schedule = "15 * * * *" }
        policy.jitter = .seconds(life.either(0, 300))
        policy.retention.keepLast = life.either(1, 1, 2)
        policy.retention.hourly = life.either(0, 0, 2)
        if life.chance(50) { policy.log = ChangeLogPolicy() }
        let simulator = Simulator(life, hosts: 1)
        let story = BackupStory(policy, in: simulator)
        for _ in 0..<life.draw(1...4) {
            simulator.run(for: life.either(.milliseconds(100), policy.period / 3, policy.period))
            if life.chance(15) { story.awaitListing(for: policy.period) }
            story.disturb()
        }
        story.calm()
    }
}

/// The newest backups are lost, damaged or deleted, or an old one is restored, just when a user keeps only one.
private enum RetentionScenario: Scenario {
    static let expected = [
        "pruned", "a prune is requested", "event BackupLost", "damaged returns", "a restorable backup remains",
    ]

    static func live(_ life: Life) {
        var policy = BackupPolicy()
        policy.interval = .seconds(120)
        let simulator = Simulator(life, hosts: 1)
        let story = BackupStory(policy, in: simulator)
        var good: [EtcdBackup] { story.records.all.filter { $0.status.phase == .succeeded } }
        if life.chance(15) { User(simulator).backUp() }
        let count =
            life.either(2, 2, 3) + story.records.all.count { $0.metadata.labels[EtcdBackup.scheduledLabel] == nil }
        story.run(for: .seconds(3600)) { good.count >= count }
        simulator.main.edit { $0.spec.backup?.interval = .seconds(86_400) }
        simulator.controller.clusters.loop.lateness = .seconds(1200)
        // Then the locks have ended.
        if life.chance(70) { simulator.run(for: simulator.world.storages[0].lock) }
        func harmNewest() { good.suffix(life.either(1, 1, 2)).forEach(story.harm) }
        switch life.draw(0...10) {
        case 0...5:
            harmNewest()
            story.prune()
        case 6, 7:
            story.keepOneBackup()
            story.awaitListing(for: .seconds(300))
            life.note("USER the cluster is paused")
            simulator.main.edit { $0.spec.paused = true }
            simulator.run(for: .seconds(10))
            harmNewest()
            simulator.run(for: .seconds(100))
            story.keepOneBackup()
        case 8:
            story.keepOneBackup()
            story.awaitListing(for: .seconds(300))
            if let newest = good.last { story.delete(newest, by: .delete) }
        default: restoreOldest(of: good, during: story)
        }
        simulator.run(for: .seconds(60))
        simulator.controller.mishaps = ControllerModel.Mishaps()
        var isRemoving: Bool { story.records.all.contains { $0.metadata.deletionTimestamp != nil } }
        story.run(for: .seconds(2 * 3600)) { !isRemoving }
        life.require(!isRemoving, .converges, "a backup that is pruned stays")
    }

    private static func restoreOldest(of backups: [EtcdBackup], during story: BackupStory) {
        let simulator = story.simulator
        simulator.controller.clusters.loop.lateness = .zero
        simulator.addCluster("copy") { cluster in
            cluster.spec.size = 1
            cluster.spec.restore = ClusterRestore()
            cluster.spec.restore?.backupRef = LocalReference(name: backups.first?.name ?? "")
        }
        simulator.run(steps: simulator.life.draw(0...6))
        story.keepOneBackup()
        simulator.settle()
    }
}
