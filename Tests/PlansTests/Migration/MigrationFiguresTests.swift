import Model
import Testing

@testable import Plans

/// The lag, the loss and the readiness that a standby shows.
struct MigrationFiguresTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_000_000)

    /// A standby that had all 100 revisions of its source.
    private func standby() -> EtcdMigration {
        var migration = EtcdMigration()
        migration.spec.cutover.mode = .never
        migration.status.phase = .ready
        (migration.status.applied, migration.status.recorded, migration.status.sourceRevision) = (100, 100, 100)
        (migration.status.lagRevisions, migration.status.lag) = (0, .zero)
        return migration
    }

    private func progress(source: Int64, hearsSource: Bool) -> MigrationProgress {
        var progress = MigrationProgress()
        (progress.isFollowing, progress.applied, progress.recorded) = (true, 100, 100)
        (progress.sourceRevision, progress.hearsSource) = (source, hearsSource)
        return progress
    }

    private func condition(_ type: ConditionType, of migration: EtcdMigration, _ failure: String?) -> Condition? {
        MigrationConditions.conditions(of: migration, failure: failure).first { $0.type == type }
    }

    @Test(
        "A lag is stated only while the replication reads the source, and only then is the standby ready",
        arguments: [
            (100, true, nil, 0, .true), (5100, true, nil, 5000, .false), (100, false, nil, nil, .unknown),
            (100, false, "no answer", nil, .false), (100, true, "the quota is full", 0, .false),
        ] as [(Int64, Bool, String?, Int64?, ConditionStatus)])
    func lag(source: Int64, hearsSource: Bool, failure: String?, lag: Int64?, ready: ConditionStatus) {
        var (migration, facts) = (standby(), MigrationFacts())
        facts.progress = progress(source: source, hearsSource: hearsSource)
        MigrationFigures.update(&migration.status, by: facts, at: Self.now)
        #expect(migration.status.lagRevisions == lag)
        #expect(migration.status.sourceTime == (hearsSource ? Self.now : nil))
        #expect(condition(.ready, of: migration, failure)?.status == ready)
    }

    @Test("Without a replication, the health inspection of the source shows the least lag and loss")
    func observed() {
        var (migration, facts) = (standby(), MigrationFacts())
        migration.status.failures = 1
        facts.observedSource = MigrationFacts.Observation(revision: 5100, time: Self.now)
        MigrationFigures.update(&migration.status, by: facts, at: Self.now + .seconds(30))
        #expect(migration.status.lagRevisions == nil && migration.status.lag == nil)
        let synced = condition(.synced, of: migration, nil)
        #expect(synced?.status == .false)
        #expect(synced?.message.hasPrefix("at least 5000 revisions behind, seen at \(Self.now)") == true)
        #expect(
            FailoverLoss(migration.status, keeping: 100).text("would be lost")
                == "the source was last seen at revision 5100 at \(Self.now): at least 5000 revisions would be lost")
    }

    @Test("The loss of a failover is never 0")
    func unknownLoss() {
        #expect(
            FailoverLoss(standby().status, keeping: 100).text("would be lost")
                == "the source was last seen at revision 100: an unknown number of later writes would be lost")
    }

    @Test(
        "Without its source, a way back does not count the revision of the old source as copied",
        arguments: [(false, false, 101), (true, false, 100), (true, true, 101)] as [(Bool, Bool, Int64)])
    func wayBack(isWayBack: Bool, isFollowing: Bool, applied: Int64) {
        var migration = standby()
        migration.spec.reverses = isWayBack ? LocalReference(name: "move") : nil
        var facts = MigrationFacts(migration, source: nil, destination: nil, jobs: [:])
        facts.progress = MigrationProgress()
        facts.progress?.applied = 101
        facts.progress?.isFollowing = isFollowing
        MigrationFigures.update(&migration.status, by: facts, at: Self.now)
        #expect(migration.status.applied == applied)
    }

    @Test("Changes that only a former leader has are not promised, and are remembered until this one has them")
    func formerLeader() {
        var (status, facts) = (standby().status, MigrationFacts())
        (status.recorded, facts.hasOtherControllers) = (130, true)
        facts.progress = MigrationProgress()
        facts.progress?.recorded = 0
        for _ in 0..<2 { MigrationFigures.update(&status, by: facts, at: Self.now) }
        #expect(status.keptRevision == 100 && status.recordedElsewhere == 130 && status.lastRecorded == 130)
        facts.progress?.recorded = 130
        MigrationFigures.update(&status, by: facts, at: Self.now)
        #expect(status.keptRevision == 130 && status.recordedElsewhere == nil)
    }
}
