import Model
import Plans
import Synchronization
import Testing

@testable import Controller
@testable import ControllerRuntime

struct MigrationBoardTests {
    @Test("A migration is woken once, when its replication follows and knows the revision of the source")
    func waking() {
        let wakeups = Wakeups()
        let woken = Atomic(0)
        wakeups.listen(for: EtcdMigration.kind) { _ in woken.add(1, ordering: .relaxed) }
        let board = MigrationBoard(wakeups: wakeups)
        var counts: [Int] = []
        for (isFollowing, hearsSource) in [(false, true), (true, false), (true, true), (true, true)] {
            var progress = MigrationProgress()
            progress.isFollowing = isFollowing
            progress.hearsSource = hearsSource
            board.note(progress, of: EtcdMigration())
            counts.append(woken.load(ordering: .relaxed))
        }
        #expect(counts == [0, 0, 1, 1])
    }
}
