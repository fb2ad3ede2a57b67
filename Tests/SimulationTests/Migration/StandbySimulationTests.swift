import Model
import Testing

/// Standbys of protected clusters on several machines, whose source gets a new password or must be copied again, until a
/// failover or a cut-over: the same clients then reach the successor, and no others.
@Suite struct StandbySimulationTests {
    private enum StandbyScenario: Scenario {
        static let expected = [
            "cut-over", "failover", "event FilledAnew", "an authority is passed on", "the password works",
            "a successor is reached from afar", "the password is changed",
        ]

        static func live(_ life: Life) {
            let (hasUsers, hosts) = (life.index % 4 > 0, life.chance(60) ? 3 : 1)
            let simulator = Simulator(life, hosts: hosts)
            if hasUsers { simulator.store.set(password: "first", in: "root") }
            simulator.addCluster("old") { cluster in
                cluster.spec.size = hosts == 3 && life.chance(30) ? 3 : 1
                cluster.spec.tls = ClusterTLS()
                cluster.spec.tls?.automatic = true
                guard hasUsers else { return }
                cluster.spec.auth = ClusterAuth()
                cluster.spec.auth?.enabled = true
                cluster.spec.auth?.secretRef = LocalReference(name: "root")
            }
            guard let story = MigrationStory(simulator) else { return }
            let failsOver = life.index % 3 > 0
            story.begin { spec in
                spec.cutover.mode = .never
                // An alarm would weaken the permission checks.
                if hasUsers { spec.cutover.freeze = MigrationFreeze.none }
            }
            story.run { story.phase == .ready }
            story.beginFaults()
            let change = life.draw(0...8)
            for second in 0..<life.draw(9...20) where !life.hasFailed {
                if second == change, hasUsers, life.chance(70) {
                    life.count("the password is changed", "USER changes the password")
                    simulator.store.set(password: "second", in: "root")
                }
                if life.chance(4) {
                    story.compactSource()
                    story.controller.kill()
                }
                if life.chance(4) { simulator.faults.strike(in: story.new.raft, among: [.crash]) }
                story.tick()
            }
            if failsOver {
                story.set(story.old, isLost: true)
                story.wish(.failedOver)
                for _ in 0..<life.draw(5...20) where !life.hasFailed { story.tick() }
            }
            story.settle()
        }
    }

    @Test func lives() async { await Simulation<StandbyScenario>.check(lives: 24, long: 1_000) }
}
