import Model
import Testing

@testable import Plans

/// Whether a destination that is behind catches up, and how the status shows it.
struct CatchUpTests {
    /// Some seconds with constant rates.
    struct Stretch: Sendable {
        var seconds: Int
        var source: Int64
        var destination: Int64
        var hearsSource = true
        var isFollowing = true
        var isSampled = true
    }

    /// A migration that starts 100,000 revisions behind, and takes a step each second.
    private struct Run {
        var migration = EtcdMigration()
        var facts = MigrationFacts()
        var progress = MigrationProgress()
        var now = Timestamp(secondsSinceEpoch: 1_000_000)
        /// How often the condition became False.
        var alarms = 0

        var condition: Condition? { migration.status.conditions[.catchingUp] }

        init(_ stretches: [Stretch], mode: MigrationCutoverMode = .manual) {
            migration.metadata.finalizers = [EtcdMigration.finalizer]
            migration.spec.sourceRef = LocalReference(name: "old")
            migration.spec.destinationRef = LocalReference(name: "new")
            migration.spec.cutover.mode = mode
            migration.status.phase = .replaying
            facts.destinationUID = "uid"
            facts.following = .underway
            progress.applied = 1
            progress.sourceRevision = 100_001
            for stretch in stretches {
                for _ in 0..<stretch.seconds { advance(stretch) }
            }
        }

        private mutating func advance(_ stretch: Stretch) {
            now = now + .seconds(1)
            progress.sourceRevision += stretch.source
            progress.applied = min(progress.sourceRevision, progress.applied + stretch.destination)
            progress.hearsSource = stretch.hearsSource
            progress.isFollowing = stretch.isFollowing
            guard stretch.isSampled else { return }
            facts.progress = progress
            facts.catchUp.note(progress, of: migration, at: now)
            let wasLosing = condition?.status == .false
            migration = MigrationStep.step(migration, facts, now: now).record
            if !wasLosing, condition?.status == .false { alarms += 1 }
        }
    }

    private static func slow(_ seconds: Int) -> Stretch { Stretch(seconds: seconds, source: 500, destination: 200) }
    private static func fast(_ seconds: Int) -> Stretch { Stretch(seconds: seconds, source: 100, destination: 200) }

    private static let cases: [(String, [Stretch], ConditionStatus?, Int)] = [
        ("too short for rates", [fast(10)], nil, 0),
        ("a faster destination", [fast(11)], .true, 0),
        ("a faster source, for less than a minute", [slow(60)], .unknown, 0),
        ("a faster source", [slow(61)], .false, 1),
        ("equal rates", [Stretch(seconds: 61, source: 200, destination: 200)], .false, 1),
        ("a burst", [fast(70), Stretch(seconds: 15, source: 9000, destination: 200), fast(70)], .true, 0),
        ("a short restart", [fast(70), Stretch(seconds: 8, source: 100, destination: 0), fast(70)], .true, 0),
        ("a long restart", [fast(70), Stretch(seconds: 200, source: 100, destination: 0), fast(30)], .true, 0),
        ("seeding", [Stretch(seconds: 99, source: 500, destination: 200, isFollowing: false)], nil, 0),
        ("a silent source", [fast(30), Stretch(seconds: 1, source: 0, destination: 200, hearsSource: false)], nil, 0),
        (
            "a suspended controller",
            [slow(30), Stretch(seconds: 90, source: 500, destination: 1, isSampled: false), slow(5)], nil, 0
        ),
        ("uneven writes", [slow(61), fast(25), slow(35), fast(25), slow(35)], .false, 1),
        ("fewer writes", [slow(61), fast(60)], .true, 1),
        ("caught up", [slow(61), Stretch(seconds: 2, source: 100, destination: 900_000)], nil, 1),
    ]

    @Test(
        "Only a lag that does not shrink for a minute raises an alarm",
        arguments: [.manual, .never] as [MigrationCutoverMode])
    func verdicts(mode: MigrationCutoverMode) {
        for (name, stretches, status, alarms) in Self.cases {
            let run = Run(stretches, mode: mode)
            #expect(run.condition?.status == status, "\(name)")
            #expect(run.alarms == alarms, "\(name)")
        }
    }

    @Test("The message has both rates, and the time left or a remedy")
    func messages() {
        #expect(
            Run([Self.fast(100)]).migration.status.message
                == "catches up in about 15m: old makes 100 revisions a second, and new applies 200; "
                + "90000 revisions behind the source")
        #expect(
            Run([Self.slow(100)]).migration.status.message
                == "cannot catch up: old makes 500 revisions a second, and new applies 200; "
                + "130000 revisions behind the source; reduce the writes to old, or give new faster disks")
    }

    @Test("A restarted controller states no rates until it has measured them")
    func restart() {
        var run = Run([Self.slow(100)])
        run.facts.catchUp = CatchUpWindow()
        let status = MigrationStep.step(run.migration, run.facts, now: run.now).record.status
        #expect(status.conditions[.catchingUp] == nil)
        #expect(status.message == "130000 revisions behind the source")
    }

    @Test("The first migration shows that its way back cannot catch up")
    func wayBack() {
        var back = Run([Self.slow(100)]).migration
        back.spec.reverses = LocalReference(name: "move")
        var forward = EtcdMigration()
        forward.metadata.name = "move"
        forward.status.wayBack = MigrationWayBack()
        WayBackFigures.update(&forward, by: back)
        #expect(forward.status.wayBack?.message.contains("cannot catch up: old makes 500 revisions") == true)
    }
}
