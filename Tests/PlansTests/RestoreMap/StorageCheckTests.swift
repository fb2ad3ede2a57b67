import Model
import Testing

@testable import Plans

struct StorageCheckTests {
    private typealias Segment = StorageContents.Segment
    private static let start = BackupPlanTests.start

    /// Two backups, of the revisions 0 and 40, and segments of one revision up to 50.
    private static var listing: StorageCheck.Listing {
        var listing = StorageCheck.Listing()
        listing.contents.backups = [0, 40].map {
            StorageContents.Backup("b\($0)", revision: $0, started: start, finished: start)
        }
        listing.contents.segments = (0..<50).map { Segment(after: $0, through: $0 + 1) }
        return listing
    }

    private static func run(
        after former: RestoreMapStatus, at time: Timestamp, _ listing: StorageCheck.Listing = listing,
        answer: (StorageCheck.Action) -> StorageCheck.Answer? = { _ in nil }
    ) -> (check: StorageCheck, actions: [StorageCheck.Action]) {
        var check = StorageCheck(CheckOrder(former: former, time: time, expected: ["b0", "b40"]))
        var actions: [StorageCheck.Action] = []
        while let action = check.next {
            actions.append(action)
            check.take(.success(action == .list ? .listed(listing) : answer(action) ?? .done))
        }
        return (check, actions)
    }

    private static var checked: RestoreMapStatus {
        var map = RestoreMapStatus()
        (map.checkedTime, map.checks.readAfter, map.checks.readThrough) = (start, 0, 50)
        return map
    }

    @Test("The newest backup and its log are read within a day, all others within a week, and none more often")
    func turns() {
        var (map, reads) = (Self.checked, [StorageCheck.Action: [Timestamp]]())
        let end = Self.start + .seconds(21 * 86_400)
        while let last = map.checkedTime, last < end {
            let now = last + RestoreMapStatus.interval
            for action in Self.run(after: map, at: now).actions { reads[action, default: []].append(now) }
            map.checkedTime = now
        }
        let objects: [(StorageCheck.Action, Int64)] =
            [(.readBackup("b40", isWhole: true), 1), (.readBackup("b0", isWhole: true), 7)]
            + Self.listing.contents.segments.dropLast().map { (.readSegment($0), $0.after >= 40 ? 1 : 7) }
        for (action, days) in objects {
            let times = [Self.start] + reads[action, default: []] + [end]
            #expect(zip(times, times.dropFirst()).allSatisfy { $1 - $0 <= .seconds(days * 86_400) }, "\(action)")
            #expect(times.count - 2 <= 22 / days + 1, "\(action)")
        }
    }

    @Test("Archived segments cost one request, and the log is read up to them", arguments: [10, 29] as [Int64])
    func archived(after: Int64) {
        var listing = Self.listing
        listing.archivedSegments = Set(listing.contents.segments[Int(after)..<30])
        let (check, actions) = Self.run(after: Self.checked, at: Self.start, listing) { action in
            listing.archivedSegments.contains { action == .readSegment($0) } ? .bad(.archived, "archived") : nil
        }
        #expect(check.contents.faults == [RestoreGap(.archived, "archived", after: after, through: 30)])
        #expect(actions == [.list] + [49, 29, after - 1].map { .readSegment(Segment(after: $0, through: $0 + 1)) })
    }

    @Test(
        "An old segment that was written again is read by the next check",
        arguments: [(5, -3, true), (5, 9, true), (-5, -3, false), (-30, -40, true), (-61, -900, false)])
    func rewritten(seconds: Int, ofLast: Int, isRead: Bool) {
        var listing = Self.listing
        let (old, last) = (listing.contents.segments[7], listing.contents.segments[49])
        listing.segmentTimes = [old: Self.start + .seconds(seconds), last: Self.start + .seconds(ofLast)]
        let actions = Self.run(after: Self.checked, at: Self.start, listing).actions
        #expect(actions == [.list, .readSegment(last)] + (isRead ? [.readSegment(old)] : []))
    }

    @Test("A new segment with a receipt is not read, unless it is the last one")
    func receipts() {
        var (listing, map) = (Self.listing, Self.checked)
        map.checks.readThrough = 45
        for index in [45, 46, 48, 49] { listing.receipts[listing.contents.segments[index]] = StorageCheck.Reading() }
        let actions = Self.run(after: map, at: Self.start, listing).actions
        #expect(actions == [.list] + [49, 47].map { .readSegment(listing.contents.segments[$0]) })
    }

    @Test("Of a log that was recorded again, only the added changes lack their times")
    func repetition() {
        var (listing, map) = (Self.listing, Self.checked)
        var (gap, late, last) = (
            RestoreGap(.timesUnknown, "", after: 0, through: 53), StorageCheck.Reading(), StorageCheck.Reading()
        )
        let again = Segment(after: 0, through: 53)
        gap.to = Self.start + .seconds(70)
        (late.caughtUp, last.completeTime, map.faults) = ([gap], Self.start + .seconds(60), [gap])
        listing.contents.segments.append(again)
        listing.repetitions = [again: 50]
        let check = Self.run(after: map, at: Self.start, listing) { .read($0 == .readSegment(again) ? late : last) }
            .check
        (gap.afterRevision, gap.from) = (50, last.completeTime)
        #expect(check.contents.faults == [gap])
    }

    @Test("The times between two catch-ups stay known")
    func secondCatchUp() {
        var first = RestoreGap(.timesUnknown, "", after: 45, through: 50)
        first.to = Self.start + .seconds(10)
        var second = RestoreGap(.timesUnknown, "", after: 50, through: 53)
        second.to = Self.start + .seconds(30)
        var late = StorageCheck.Reading()
        late.caughtUp = [second]
        var before = StorageCheck.Reading()
        before.completeTime = Self.start + .seconds(20)
        var map = Self.checked
        map.faults = [first]
        var listing = Self.listing
        let added = Segment(after: 50, through: 53)
        listing.contents.segments.append(added)
        let check = Self.run(after: map, at: Self.start, listing) { .read($0 == .readSegment(added) ? late : before) }
            .check
        second.from = before.completeTime
        #expect(check.contents.faults == [first, second])
    }

    @Test(
        "Retention reads the newest backup, unless one that stays is proven",
        arguments: [("", "b3"), ("b2", "b2"), ("b1", "b3")])
    func survivor(proven: String, expected: String) {
        var listing = RetentionListing()
        listing.proven = [proven]
        listing.stored = (1...3).map { (number: Int64) in
            var stored = StoredBackup()
            (stored.name, stored.finishTime, stored.heldRevision) = ("b\(number)", Self.start, number)
            return stored
        }
        #expect(
            listing.survivor(
                by: RetentionPolicy(keepLast: 2), besides: BackupsInUse(of: EtcdCluster(), by: []), at: Self.start)
                == expected)
    }

    @Test("A storage that fails again and again gives no map")
    func failing() {
        let (check, actions) = Self.run(after: RestoreMapStatus(), at: Self.start) { _ in
            .bad(.unreadable, "503", isTransient: true)
        }
        #expect(check.failure == "503" && actions.count == 6)
    }

    @Test("A key that has left its Secret makes the check read the whole log")
    func lostKey() {
        var map = Self.checked
        map.checks.keys = ["old"]
        #expect(Self.run(after: map, at: Self.start).actions.count == 51)
    }

    @Test(
        "Retention keeps a good backup in place of one that may not be restorable",
        arguments: [(nil, [0, 1]), (0, [0, 1]), (2, [0]), (3, [])] as [(Int?, [Int])])
    func retention(unknown: Int?, removed: [Int]) {
        let backups = (0..<4).map { BackupPlanTests.backup(.succeeded, minutes: Int64($0), revision: Int64($0 + 1)) }
        let now = Self.start + .seconds(600)
        var (retention, listing) = (BackupRetention(), RetentionListing())
        retention.keepLast = 2
        listing.stored = backups.map { record in
            var stored = StoredBackup()
            (stored.name, stored.finishTime, stored.heldRevision) = (
                record.storedName, record.finishTime, record.heldRevision
            )
            return stored
        }
        var facts = RetentionFacts(
            plan: BackupSchedulePlan(backups, incarnation: "a", at: now), retention: retention,
            place: BackupStorageSpec(), prunesLog: false)
        (facts.listing, facts.unknown) = (.succeeded(listing), unknown.map { [backups[$0].storedName] } ?? [])
        var names: [String] = []
        for case .retain(let actions) in RetentionStep.step(EtcdCluster(), facts, now: now).effects {
            for case .remove(let record, _) in actions { names.append(record.name) }
        }
        #expect(names == removed.map { backups[$0].name })
    }

    @Test("Trial restores draw every promised revision, and none in a gap")
    func drawnPoints() throws {
        let backups = [3, 2, 1].map { (number: Int64) -> EtcdBackup in
            var backup = BackupPlanTests.backup(.succeeded, minutes: number, revision: number * 10)
            backup.status.storage = BackupStorageSpec()
            return backup
        }
        var (cluster, map, span) = (EtcdCluster(), Self.checked, RestoreSpan())
        span.lastRevision = 33
        (map.spans, map.gaps) = ([span], [RestoreGap(.missing, "", after: 24, through: 30)])
        cluster.status.backup = ClusterBackupStatus()
        cluster.status.backup?.maps = [map]
        let latest = try #require(DrillSource.next(of: cluster, among: backups))
        let drawn = (0..<500).map { latest.drawn(of: cluster, among: backups, seed: "\($0)") }
        let revisions: [Int64] = drawn.map { $0.revision ?? $0.backup.heldRevision }
        let promised: [Int64] = (10...33).filter { !(25...29).contains($0) }
        #expect(Set(revisions).sorted() == promised)

        (span.firstRevision, span.lastRevision) = (10, 24)
        (span.from, span.to) = (Self.start + .seconds(61), Self.start + .seconds(140))
        cluster.status.backup?.maps[0].spans = [span]
        let times = (0..<500).compactMap { latest.drawn(of: cluster, among: backups, seed: "\($0)").time }
        #expect(Set(times).count > 40 && times.allSatisfy { span.from <= $0 && $0 <= span.to })
    }

    @Test("A trial restore of a former history, storage or key does not count, and the next one is due")
    func formerSubject() {
        var (status, result, subject, policy) = (ClusterDrillStatus(), DrillResult(), DrillSubject(), DrillPolicy())
        (subject.incarnation, subject.storages, subject.key) = ("a", ["/first"], "keys/1")
        (result.verdict, result.completionTime, result.subject) = (.passed, Self.start, subject)
        policy.interval = .seconds(86_400)
        status.history = [result]
        let changes: [(inout DrillSubject) -> Void] = [
            { $0.storages.append("/copy") }, { $0.incarnation = "b" }, { $0.storages = ["/other"] },
            { $0.key = "keys/2" },
        ]
        for (index, change) in changes.enumerated() {
            var present = subject
            change(&present)
            status.subject = present
            let plan = DrillPlan(policy, status)
            #expect(plan.condition(at: Self.start)?.status == (index == 0 ? .true : .unknown))
            #expect((plan.due(newest: EtcdBackup(), at: Self.start) == Self.start) == (index > 0))
        }
    }

    @Test(
        "A missing backup keeps its log while retention would keep it", arguments: [(2, 10), (1, 20)] as [(Int, Int64)])
    func logOfMissingBackup(keepLast: Int, pruned: Int64) {
        var backups = [1, 2].map { (number: Int64) in
            BackupPlanTests.backup(.succeeded, minutes: number, revision: number * 10)
        }
        let (place, now) = (BackupStorageSpec(), BackupPlanTests.now)
        (backups[0].status.phase, backups[0].status.storage, backups[1].status.storage) = (.lost, place, place)
        var (cluster, retention, log) = (EtcdCluster(), BackupRetention(), ChangeLogStatus())
        (cluster.status.backup, retention.keepLast, log.storage) = (ClusterBackupStatus(), keepLast, place)
        cluster.status.backup?.log = log
        let facts = RetentionFacts(
            plan: BackupSchedulePlan(backups, incarnation: "a", at: now), retention: retention, place: place,
            prunesLog: true)
        #expect(
            RetentionStep.step(cluster, facts, now: now).effects == [
                .pruneLog(place, incarnation: "a", through: pruned, delay: .zero)
            ])
    }

    @Test("Segments that return with a mount are read again")
    func returningSegments() {
        var (away, map) = (Self.listing, Self.checked)
        away.contents.segments.removeFirst(40)
        map.checks.readAfter = Self.run(after: map, at: Self.start, away).check.covered?.after
        #expect(Self.run(after: map, at: Self.start).actions.contains(.readSegment(Segment(after: 5, through: 6))))
    }

    @Test(
        "Between checks, a span does not grow over changes without their times",
        arguments: [(0, 60), (50, 60), (55, 50)] as [(Int64, Int64)])
    func untimed(through: Int64, promised: Int64) throws {
        let now = Self.start + .seconds(10)
        var cluster = try EtcdCluster(document: [
            "metadata": ["name": "a"], "spec": ["version": "3.5.30", "backup": ["interval": "1h", "log": [:]]],
            "status": ["backup": ["log": ["revision": 60, "time": .string(now.description)]]],
        ])
        var (map, span) = (Self.checked, RestoreSpan())
        span.lastRevision = 50
        map.spans = [span]
        map.role = .first
        map.checks.recordedTime = Self.start
        cluster.status.backup?.log?.storage = map.storage
        var progress = ChangeLogPlan.Progress(revision: 60, time: now)
        progress.untimedThrough = through
        let facts = RestoreMapFacts(
            [], of: cluster, defaultDirectory: "/backups", recording: .running(progress), at: now)
        var (plan, step) = (MapPlan(map, of: cluster, facts, donors: [], at: now), MapPlan.Draft(cluster))
        _ = plan.advance(&step)
        #expect(plan.map.spans.last?.lastRevision == promised)
        #expect(plan.isFollowing == (promised == 60))
    }

    @Test("When a returning mount hides a backup and its log, the hole begins at the end of the older log")
    func hiddenBackup() {
        let backups = [1, 5].map { (revision: Int64) -> EtcdBackup in
            var backup = BackupPlanTests.backup(.succeeded, minutes: revision, revision: revision, incarnation: "")
            backup.status.storage = BackupStorageSpec()
            return backup
        }
        let (cluster, now) = (EtcdCluster(), BackupPlanTests.now)
        var (map, span, listing) = (RestoreMapStatus(), RestoreSpan(), StorageCheck.Listing())
        (span.backup, span.firstRevision, span.lastRevision) = (backups[1].storedName, 5, 8)
        map.spans = [span]
        listing.contents.backups = [
            StorageContents.Backup(backups[0].storedName, revision: 1, started: Self.start, finished: Self.start)
        ]
        listing.contents.segments = [Segment(after: 1, through: 4)]
        var check = StorageCheck(CheckOrder(former: map, time: now, expected: Set(backups.map(\.storedName))))
        check.take(.success(.listed(listing)))
        var facts = RestoreMapFacts(backups, of: cluster, defaultDirectory: "/backups", recording: .absent, at: now)
        facts.jobs[map.job] = .succeeded(check)
        var (plan, step) = (MapPlan(map, of: cluster, facts, donors: [], at: now), MapPlan.Draft(cluster))
        _ = plan.advance(&step)
        #expect(plan.map.holes.map(\.revisionText) == ["revisions 5 to 8"])
    }
}
