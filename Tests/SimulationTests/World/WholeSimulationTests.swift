import Model
import Testing

@testable import Plans

@Suite struct WholeSimulationTests {
    @Test func allFeaturesWorkTogether() async {
        await Simulation<WholeScenario>.check(lives: 6, long: 500)
    }
}

/// A cluster with users, TLS, backups and inspections stands behind gateways, and has a standby with which it shares a budget.
///
/// It is changed and meets faults, until the standby takes its place. At last the successor is restored from its own backup.
enum WholeScenario: Scenario {
    static let expected = [
        "cut-over", "failover", "backup", "a write through a gateway", "an authority is passed on",
        "the password is changed", "the password works", "a successor is reached from afar", "event DrillPassed",
    ]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 4)
        let source = simulator.addCluster("old") { cluster in
            (cluster.spec.size, cluster.spec.tls, cluster.spec.backup) = (life.either(1, 3), .withOwnAuthority, .daily)
        }
        let user = User(simulator, of: source)
        user.turnUsers(on: true)
        simulator.store.limitDisruptions(to: 1)
        guard let story = MigrationStory(simulator, hasGateways: true) else { return }
        story.directWrites = 0
        story.begin { ($0.cutover.mode, $0.cutover.freeze) = (.never, .gateway) }
        story.run { story.phase == .ready }

        story.beginFaults()
        source.edit { $0.metadata.annotations[EtcdCluster.drillKey] = "request" }
        user.changePassword()
        for _ in 0..<life.draw(10...25) where !life.hasFailed {
            switch life.draw(0...24) {
            case 0: user.changePassword()
            case 1: user.make(life.either(.flag, .operation))
            case 2: user.backUp()
            case 3: simulator.gateways.disturb()
            case 4: simulator.faults.strike(in: life.either(source, story.new).raft, among: [.crash, .silentAgent])
            default: break
            }
            story.tick()
        }
        if life.index.isMultiple(of: 2) {
            story.set(source, isLost: true)
            story.wish(.failedOver)
            for _ in 0..<life.draw(5...20) where !life.hasFailed { story.tick() }
        }
        story.settle()
        life.require(story.phase == .completed, .converges, "the migration is not completed")
        guard !life.hasFailed else { return }

        // The source stays frozen or sealed off, and so never reaches its spec.
        source.isAwaited = false
        let (reach, kept) = (story.new.reach, story.new.raft?.state.keys ?? Keyspace())
        guard let backup = User(simulator, of: story.new).awaitBackup() else {
            return life.require(false, .converges, "the backup of the successor fails")
        }
        let copy = simulator.addCopy(of: backup)
        simulator.settle()
        copy.requireReachable(like: reach)
        life.require(copy.raft?.state.keys.continues(kept) ?? false, .writesKept, "the copy lacks writes of its backup")
    }
}
