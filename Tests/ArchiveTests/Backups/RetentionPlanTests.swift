import Model
import TestSupport
import Testing

@testable import Archive

struct RetentionPlanTests {
    /// A backup with its name, its finish time in seconds and its revision.
    struct Sample: Sendable {
        let name: String
        let finished: Int64
        let revision: Int64

        init(_ name: String, _ finished: Int64, _ revision: Int64) {
            self.name = name
            self.finished = finished
            self.revision = revision
        }

        var manifest: BackupManifest {
            var manifest = BackupManifest()
            manifest.name = name
            manifest.finished = Timestamp(secondsSinceEpoch: finished)
            manifest.content.revision = revision
            return manifest
        }
    }

    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let keepLast: Int
        let backups: [Sample]
        let removed: [String]
    }

    static let cases: [Case] = [
        Case(testDescription: "nothing there", keepLast: 3, backups: [], removed: []),
        Case(
            testDescription: "fewer than wanted", keepLast: 3, backups: [.init("a", 1, 1), .init("b", 2, 2)],
            removed: []),
        Case(
            testDescription: "the oldest go first", keepLast: 2,
            backups: [.init("c", 3, 3), .init("a", 1, 1), .init("d", 4, 4), .init("b", 2, 2)], removed: ["a", "b"]),
        Case(
            testDescription: "a policy of zero keeps the newest", keepLast: 0,
            backups: [.init("a", 1, 1), .init("b", 2, 2)], removed: ["a"]),
        Case(
            testDescription: "a negative policy keeps the newest", keepLast: -5,
            backups: [.init("a", 1, 1), .init("b", 2, 2)], removed: ["a"]),
        Case(testDescription: "the only one is never removed", keepLast: 0, backups: [.init("a", 1, 1)], removed: []),
        Case(
            testDescription: "a revision that gains a digit is newer, whatever its name sorts like", keepLast: 1,
            backups: [.init("backup_v999990_x", 1, 999_990), .init("backup_v1000010_x", 2, 1_000_010)],
            removed: ["backup_v999990_x"]),
        Case(
            testDescription: "names that sort backwards change nothing", keepLast: 1,
            backups: [.init("z", 1, 1), .init("a", 2, 2)], removed: ["z"]),
        Case(
            testDescription: "an idle cluster's backups share a revision and still go by age", keepLast: 2,
            backups: [.init("a", 1, 7), .init("b", 2, 7), .init("c", 3, 7), .init("d", 4, 7)], removed: ["a", "b"]),
        Case(
            testDescription: "at one time the higher revision is newer", keepLast: 1,
            backups: [.init("b", 5, 8), .init("a", 5, 9)], removed: ["b"]),
        Case(
            testDescription: "after a clock was set back the highest revision stays too", keepLast: 1,
            backups: [.init("a", 100, 50), .init("b", 10, 60), .init("c", 20, 55)], removed: ["c"]),
        Case(
            testDescription: "a backup of a lagging member does not push out the fuller one", keepLast: 2,
            backups: [.init("full", 1, 90), .init("lag1", 2, 80), .init("lag2", 3, 81)], removed: []),
    ]

    @Test("Time and revision, compared as numbers, determine which backups are deleted", arguments: cases)
    func plan(_ sample: Case) {
        for backups in [sample.backups, sample.backups.reversed()] {
            let plan = RetentionPlan(of: backups.map(\.manifest), policy: RetentionPolicy(keepLast: sample.keepLast))
            #expect(plan.removed.map(\.name) == sample.removed)
            #expect(plan.kept.count + plan.removed.count == backups.count)
            #expect(plan.kept.map { $0.backup.finished } == plan.kept.map { $0.backup.finished }.sorted(by: >))
            if !backups.isEmpty { #expect(plan.kept.first?.reasons.first == .newest) }
        }
    }

    @Test("The newest backup without doubt is kept, regardless of the number of later ones")
    func doubt() {
        var backups = (1...6).map { Sample("b\($0)", Int64($0), Int64($0)).manifest }
        for index in 2...5 { backups[index].doubt = "taken from m1 while the members held different data" }
        let plan = RetentionPlan(of: backups, policy: RetentionPolicy(keepLast: 2))
        #expect(plan.kept.map(\.backup.name) == ["b6", "b5", "b2"])
        #expect(plan.kept.last?.reasons == [.newestUndoubted])
    }

    @Test("Backups from before the clock was set back do not push out a new one, although their times are later")
    func future() {
        let backups = [Sample("f1", 10_000, 7), Sample("f2", 11_000, 7), Sample("new", 100, 7)].map(\.manifest)
        let plan = RetentionPlan(
            of: backups, policy: RetentionPolicy(keepLast: 1), at: Timestamp(secondsSinceEpoch: 150))
        // Perhaps the present clock is the wrong one, so none of the others is removed.
        #expect(plan.kept.map(\.backup.name) == ["new", "f2", "f1"])
        #expect(plan.kept.map(\.reasons.first) == [.newest, .future, .future])
    }

    @Test("Every policy keeps the newest backup and the one with the highest revision")
    func property() {
        for _ in 0..<500 {
            let backups = (0..<TestSeed.draw(1...12)).map { number in
                Sample("b\(number)", TestSeed.draw(0...6), TestSeed.draw(1...6)).manifest
            }
            let keepLast = TestSeed.draw(-1...14)
            let plan = RetentionPlan(of: backups, policy: RetentionPolicy(keepLast: keepLast))
            let kept = plan.kept.map(\.backup)
            #expect(kept.map(\.finished).max() == backups.map(\.finished).max())
            #expect(kept.map(\.content.revision).max() == backups.map(\.content.revision).max())
            #expect(kept.count >= min(backups.count, max(1, keepLast)))
            #expect(kept.count <= max(1, keepLast) + 1)
        }
    }

    /// Hourly backups up to Sunday, 2026-03-01T12:30:00Z, named by their distance from it.
    static func hourly(_ count: Int, every hours: Int = 1) -> [BackupManifest] {
        let end: Int64 = 1_772_368_200
        return stride(from: 0, to: count, by: hours).map { hoursAgo in
            Sample("\(hoursAgo)", end - Int64(hoursAgo) * 3600, Int64(100_000 - hoursAgo)).manifest
        }
    }

    @Test(
        "The last backup of each recent hour, day, week, month and year is kept",
        arguments: [
            ([RetentionPeriod.hour: 3], ["0", "1", "2"]),
            // The last midnights were 13, 37 and 61 hours ago.
            ([.day: 3], ["0", "13", "37"]),
            // The week started on Monday, six and a half days ago.
            ([.week: 3], ["0", "157", "325"]),
            // February ended 13 hours ago and started 28 days before that.
            ([.month: 3], ["0", "13", "685"]),
            ([.year: 3], ["0", "1429", "10189"]),
            ([.hour: 2, .day: 2, .week: 2, .month: 2, .year: 2], ["0", "1", "13", "157", "1429"]),
        ] as [([RetentionPeriod: Int], [String])])
    func calendar(periods: [RetentionPeriod: Int], kept: [String]) {
        let policy = RetentionPolicy(keepLast: 1, periods: periods)
        // Before the last two months fewer backups do; 10,189 is a multiple of 23.
        let backups =
            Soak.isLong ? Self.hourly(24 * 800) : Self.hourly(23 * 66) + Self.hourly(24 * 800, every: 23).dropFirst(66)
        let plan = RetentionPlan(of: TestSeed.shuffle(backups), policy: policy)
        #expect(plan.kept.map(\.backup.name) == kept)
    }

    @Test("Hours without a backup do not count against the policy")
    func gaps() {
        let backups = Self.hourly(24 * 20, every: 48)
        let plan = RetentionPlan(of: backups, policy: RetentionPolicy(keepLast: 1, periods: [.hour: 4]))
        #expect(plan.kept.map(\.backup.name) == ["0", "48", "96", "144"])
    }

    @Test("The plan lists all reasons for keeping a backup")
    func reasons() {
        let policy = RetentionPolicy(keepLast: 2, periods: [.hour: 1, .day: 2])
        let plan = RetentionPlan(of: Self.hourly(40), policy: policy)
        #expect(
            plan.kept.map(\.reasons) == [[.newest, .keepLast, .last(.hour), .last(.day)], [.keepLast], [.last(.day)]])
    }
}
