import Model
import Testing

@testable import Plans

@Suite struct BackupCopySimulationTests {
    @Test func copiesFollowAndKeepAGoodBackup() async {
        await Simulation<BackupCopyScenario>.check(lives: 25, long: 1_500)
    }
}

/// Backups go to two copies, while storages fail, hang and damage files, and the controller is killed.
private enum BackupCopyScenario: Scenario {
    static let expected = [
        "event BackupCopied", "event BackupCopyPruned", "event BackupCopyFailed", "a copy is interrupted",
        "a copy hangs",
    ]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 1)
        let (controller, copies) = (simulator.controller, simulator.controller.backups.copies)
        var policy = BackupPolicy()
        (policy.interval, policy.retention.keepLast) = (.seconds(600), life.either(1, 2))
        if life.chance(30) { policy.log = ChangeLogPolicy() }
        policy.copies = ["east", "west"].map { name in
            var copy = BackupCopy()
            (copy.name, copy.storage, copy.retention) = (name, copies[name].spec, BackupRetention())
            copy.retention?.keepLast = life.either(1, 1, 3)
            copies[name].lock = life.either(.zero, .zero, .seconds(900))
            return copy
        }
        let story = BackupStory(policy, in: simulator)
        controller.clusters.loop.lateness = .seconds(300)
        func requireNewBackup(in name: String) {
            let start = life.now.wholeSeconds
            func hasIt() -> Bool {
                story.cluster.backupCopies.contains {
                    $0.name == name && $0.lastBackupTime ?? Life.start >= start && $0.behindTime == nil
                }
            }
            story.run(for: .seconds(7200), until: hasIt)
            life.require(hasIt(), .converges, "\(name) gets no new backup")
        }
        for _ in 0..<life.draw(2...4) {
            story.run(for: policy.period) { copies.isBusy }
            simulator.run(for: .milliseconds(life.draw(0...2500)))
            let file = copies["east"].files.last { $0.isRestorable }
            switch life.draw(0...6) {
            case 0, 1: controller.kill()
            case 2: file?.isDamaged = true
            case 3: file?.loss = (life.either(.gone, .truncated), life.now)
            case 4: story.records.all.last.map(story.harm)
            case 5:
                let storage = life.either(copies["east"], copies["east"], simulator.world.storages[0])
                storage.trouble = life.either(.unavailable, .full)
                simulator.run(for: policy.period * 1.2)
                storage.trouble = nil
            default:
                life.count("a copy hangs")
                copies.hanging = "east"
                requireNewBackup(in: "west")
                copies.hanging = nil
            }
            if life.chance(30) { simulator.main.edit { $0.spec.backup?.copies[0].retention?.keepLast = 1 } }
        }
        controller.mishaps = ControllerModel.Mishaps()
        requireNewBackup(in: "east")
        let old = copies["east"].files.count { $0.isRestorable && $0.lockedUntil < life.now - .seconds(600) }
        life.require(old <= story.policy.copies[0].retention?.keepLast ?? 0, .converges, "old backups stay in the copy")
    }
}
