import Model

/// The course of a life with one migration, which ends in the way that the place of the life in its run chooses.
struct MigrationPlot {
    /// What the user does, besides approving the cut-over.
    enum Turn {
        case nothing, failover, cancellation, rollback, deletion, deletionOfSource
    }

    let story: MigrationStory
    let turn: Turn

    private var life: Life { story.life }

    func live() {
        story.beginFaults()
        let phase = phaseOfTurn
        run(seconds: 35) { story.phase == phase || story.phase?.isOver != false }
        if phase == .completed {
            story.finish()
            story.beginFaults()
        }
        run(seconds: life.either(0, 0, 0, 1, 2))
        takeTurn()
        run(seconds: life.draw(5...25))
        story.settle()
    }

    /// The phases around the freeze are short, and most can go wrong in them.
    private var phaseOfTurn: MigrationPhase {
        switch turn {
        case .nothing: life.either(.cutOver, .cutOver, .completed)
        case .rollback: .completed
        case .failover: life.either(.seeding, .replaying, .ready, .ready, .opening)
        case .cancellation: life.either(.seeding, .opening, .cutOver, .cutOver, .cutOver)
        case .deletion, .deletionOfSource: life.either(.seeding, .opening, .cutOver, .cutOver, .completed)
        }
    }

    private func takeTurn() {
        switch turn {
        case .nothing: break
        case .failover:
            if life.chance(90) { story.set(story.old, isLost: true) }
            if life.chance(50) { story.controller.kill() }
            story.simulator.run(for: .seconds(life.draw(1...4)))
            story.wish(.failedOver)
        case .cancellation, .rollback:
            story.wish(story.phase == .completed ? .rolledBack : .cancelled)
            if story.phase == .completed, life.chance(50) { story.acceptLoss() }
        case .deletion: story.delete()
        case .deletionOfSource: story.deleteSource()
        }
    }

    private func run(seconds: Int, until isDone: () -> Bool = { false }) {
        for _ in 0..<seconds where !life.hasFailed && !isDone() {
            story.heal()
            strike()
            story.tick()
        }
    }

    private func strike() {
        if story.migration?.spec.cutover.approved == false, life.chance(25) {
            story.edit("approves") { $0.cutover.approved = true }
        }
        switch life.draw(0...([.opening, .cutOver].contains(story.phase) ? 70 : 200)) {
        case 0...2: story.set(story.old, isLost: true)
        case 3...4: story.set(story.new, isLost: true)
        case 5...6: story.controller.kill()
        case 7: story.simulator.faults.strike(in: life.either(story.source, story.new.raft), among: [.crash])
        case 8...11 where story.phase?.isOver == false:
            story.compactSource()
            // Otherwise the watch has the change before it is compacted.
            if life.chance(50) { story.controller.kill() }
        default: break
        }
    }
}
