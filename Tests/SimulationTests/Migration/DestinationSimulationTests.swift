import Model
import Testing

@testable import Plans

/// Migrations to a cluster that a manifest declares, while the controller is killed and answers are lost.
@Suite struct DestinationSimulationTests {
    private enum DestinationScenario: Scenario {
        private enum End: CaseIterable {
            case cutOver, cancellation, deletion, ownKeys
        }

        static let expected = ["cut-over", "event Clearing", "event DestinationNotNew", "the controller is killed"]

        static func live(_ life: Life) {
            let end = End.allCases[life.index % End.allCases.count]
            let isEarlier = end == .ownKeys || life.index / End.allCases.count % 2 == 0
            let simulator = MigrationStory.world(life)
            if isEarlier { declare(in: simulator) }
            guard let story = MigrationStory(simulator) else { return }
            if !isEarlier { declare(in: simulator) }
            story.begin { $0.cutover.mode = .manual }
            story.beginFaults()
            switch end {
            case .cutOver:
                for _ in 0..<life.draw(0...5) { story.tick() }
                story.controller.kill()
                story.settle()
                life.require(story.phase == .completed, .converges, story.migration?.status.message ?? "")
            case .cancellation, .deletion: abandon(story, byDeletion: end == .deletion)
            case .ownKeys: writeLate(story)
            }
        }

        private static func declare(in simulator: Simulator) {
            simulator.addCluster("new") { cluster in
                cluster.spec.size = 1
                cluster.metadata.annotations[ObjectMeta.lastAppliedKey] = #"{"spec":{"version":"3.5.30","size":1}}"#
            }
        }

        private static func abandon(_ story: MigrationStory, byDeletion: Bool) {
            for _ in 0..<story.life.draw(0...15) { story.tick() }
            if byDeletion { story.delete() } else { story.wish(.cancelled) }
            story.finish()
            story.run { story.new.record?.spec.restore == nil && story.new.gap == nil }
            story.life.require(story.new.raft?.state.keys.writes == [], .oneWriter, "the abandoned copy serves")
        }

        /// A client writes to the destination after the last observation, just before its members stop.
        private static func writeLate(_ story: MigrationStory) {
            guard let raft = story.new.raft else { return }
            var hasWritten = false
            story.simulator.store.clusters.watch { _, stored in
                guard !hasWritten, stored?.status.clearing == .checking else { return }
                hasWritten = story.new.clients.write(to: raft)
            }
            story.run { story.phase == .failed }
            story.finish()
            story.run { story.new.gap == nil }
            story.life.require(
                story.new.raft === raft && raft.state.keys.writes.count == 1, .writesKept, "the write is lost")
        }
    }

    @Test func lives() async { await Simulation<DestinationScenario>.check(lives: 16, long: 2_000) }
}
