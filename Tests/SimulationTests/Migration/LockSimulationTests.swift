import Model
import Testing

@testable import Plans

/// Planned moves beside two clients that contend for a lock, directly or through a gateway, and a controller that is
/// killed for less than a lease lives.
@Suite struct LockSimulationTests {
    private enum Course: CaseIterable {
        case cutOver, failover, wayBack, deletion, rollback
    }

    private enum LockScenario: Scenario {
        static let expected = [
            "cut-over", "cut-over back", "event SourceServes", "event RolledBack", "event DeletionBlocked", "deleted",
            "the controller is killed", "a client moves", "a client logs in", "a holder is counted",
            "the lock passes on",
        ]

        static func live(_ life: Life) { live(life, bridgesLeases: true) }

        static func live(_ life: Life, bridgesLeases: Bool) {
            let (course, hasGateways) = (Course.allCases[life.index % Course.allCases.count], life.index % 3 == 2)
            guard let story = MigrationStory(MigrationStory.world(life), hasGateways: hasGateways) else { return }
            let clients = LockClients(
                story, holder: .init(at: hasGateways && life.chance(60) ? nil : "old"),
                contender: .init(at: hasGateways ? nil : "old"))
            story.simulator.add(clients)
            story.directWrites = 0
            story.controller.migrations.bridgesLeases = bridgesLeases
            story.begin { spec in
                spec.wayBack = course == .wayBack
                spec.cutover.mode = course == .failover ? .never : .automatic
                if life.chance(40) { spec.cutover.freeze = hasGateways ? .gateway : MigrationFreeze.none }
            }
            if course == .failover {
                story.run { story.phase == .ready }
                story.wish(.failedOver)
            }
            story.run { story.phase == .completed }
            life.require(
                story.migration?.status.hasFailedOver == false, .writesKept, "a source that serves is given up")
            if course == .deletion { story.delete() }
            move(clients, to: "new", in: story)
            if course == .wayBack || course == .rollback {
                story.new.clients.writeChance = 0
                story.wish(.rolledBack)
                story.run { story.phase == .rolledBack }
                move(clients, to: "old", in: story)
            }
            let ended = story.migration?.status.leases?.ended ?? 0
            life.require(ended == 0, .leasesKept, "\(ended) leases are said to have ended")
            clients.holder.isDead = true
            let end = life.now + Lessor.timeToLive * 4
            while life.now < end, clients.contender.holdsUntil <= life.now, !life.hasFailed { story.tick() }
            life.require(clients.contender.holdsUntil > life.now, .leasesKept, "the lease of a dead holder stays")
            life.count("the lock passes on")
            if course == .deletion { story.run { story.migration == nil } }
        }

        /// Gives the clients the new addresses, more than a minute apart.
        private static func move(_ clients: LockClients, to cluster: String, in story: MigrationStory) {
            let life = story.life
            let order = life.chance(50) ? [clients.holder, clients.contender] : [clients.contender, clients.holder]
            if order[0].cluster != nil { order[0].cluster = cluster }
            let kill = life.draw(0...70)
            for second in 0..<70 where !life.hasFailed {
                if second == kill, second < 45 { story.controller.kill(for: life.draw(1...4)) }
                story.tick()
            }
            guard order[1].cluster != nil else { return }
            let count = (story.migration?.status.leases ?? story.back?.status.leases)?.renewedAtSource
            life.require(count == 1, .freshEvidence, "one client stays behind, but the status counts \(count ?? -1)")
            life.count("a holder is counted")
            order[1].cluster = cluster
        }
    }

    @Test("Without the job for the leases, a lock gets two holders, directly and through a gateway", arguments: [0, 5])
    func unprotected(index: Int) {
        let isFound = (1...40 as ClosedRange<UInt64>).contains { seed in
            let life = Life(seed: seed)
            life.index = index
            LockScenario.live(life, bridgesLeases: false)
            return life.violation?.invariant == .oneHolder
        }
        #expect(isFound)
    }

    @Test func lives() async { await Simulation<LockScenario>.check(lives: 15, long: 1_000) }
}
