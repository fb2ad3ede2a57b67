import Model
import Testing

/// Revision N is written at second N, and a backup of it ends half a second later.
struct RestoreMapTests {
    private static func time(_ second: Int64) -> Timestamp { Timestamp(secondsSinceEpoch: second) }

    /// Backups of the revisions 10, 30 and 50, and segments of ten revisions up to 60.
    private static func contents(without lost: [Int64] = []) -> StorageContents {
        var contents = StorageContents()
        contents.backups = [10, 30, 50].map {
            StorageContents.Backup("b\($0)", revision: $0, started: time($0), finished: time($0) + .milliseconds(500))
        }
        for after in stride(from: Int64(10), to: 60, by: 10) where !lost.contains(after) {
            contents.segments.append(StorageContents.Segment(after: after, through: after + 10))
            contents.completeTimes[after + 10] = time(after + 10)
        }
        contents.storedRevision = 60
        return contents
    }

    private static func text(_ contents: StorageContents) -> String {
        let (spans, gaps) = RestoreMap(contents).parts
        let parts =
            spans.map { "\($0.from.secondsSinceEpoch)-\($0.to.secondsSinceEpoch)" }
            + gaps.map { "\($0.cause.rawValue) \($0.afterRevision)-\($0.to == nil ? "" : "\($0.throughRevision)")" }
        return parts.joined(separator: ", ")
    }

    @Test(
        "A span begins after its backup has ended, and a hole ends it until the next backup",
        arguments: [
            ([], "11-60"), ([20], "11-20, 31-60, NotRecorded 20-30"), ([30], "11-30, 51-60, NotRecorded 30-50"),
            ([50], "11-50, NotRecorded 50-"),
        ] as [([Int64], String)])
    func holes(lost: [Int64], expected: String) { #expect(Self.text(Self.contents(without: lost)) == expected) }

    @Test(
        "An older backup and its log replace a bad backup, but nothing replaces the oldest",
        arguments: [
            (50, [], "11-60"), (10, [], "31-60, Archived 9-30"), (50, [40], "11-40, Archived 40-"),
        ] as [(Int64, [Int64], String)])
    func badBackup(revision: Int64, lost: [Int64], expected: String) {
        var contents = Self.contents(without: lost)
        contents.faults = [RestoreGap(.archived, "", ofBackup: "b\(revision)", revision: revision)]
        #expect(Self.text(contents) == expected)
    }

    @Test("A damaged segment is a hole with its cause")
    func damagedSegment() {
        var contents = Self.contents()
        contents.faults = [RestoreGap(.damaged, "", after: 20, through: 30)]
        #expect(Self.text(contents) == "11-20, 31-60, Damaged 20-30")
        #expect(RestoreMap(contents).reach(behind: "b10") == 20 && RestoreMap(contents).reach(behind: "b30") == 60)
    }

    @Test(
        "Changes that were caught up have no times, but a backup before them bounds the gap",
        arguments: [
            (33, "11-33, 39-60, TimesUnknown 34-38"), (nil, "11-30, 39-60, TimesUnknown 34-38"), (38, "11-60"),
        ] as [(Int64?, String)])
    func caughtUp(since: Int64?, expected: String) {
        var (contents, late) = (Self.contents(), RestoreGap(.timesUnknown, "", after: 34, through: 38))
        (late.from, late.to) = (since.map(Self.time), Self.time(39))
        contents.faults = [late]
        #expect(Self.text(contents) == expected)
        #expect(RestoreMap(contents).reach(behind: "b10") == 60)
    }

    @Test(
        "A backup that has all changes without times ends their gap, with or without the log before it",
        arguments: [
            (30, false, [], "11-24, 31-60, TimesUnknown 24-30"), (28, false, [], "11-24, 31-60, TimesUnknown 24-28"),
            (30, false, [10], "11-10, 31-60, NotRecorded 10-30"), (31, false, [], "11-24, 39-60, TimesUnknown 24-31"),
            (25, true, [], "11-24, 39-60, TimesUnknown 24-25"),
        ] as [(Int64, Bool, [Int64], String)])
    func backupInGap(through: Int64, isSetBack: Bool, lost: [Int64], expected: String) {
        var contents = Self.contents(without: lost)
        var late = RestoreGap(.timesUnknown, "", after: 24, through: through)
        (late.from, late.to, late.isClockSetBack) = (Self.time(24), Self.time(39), isSetBack)
        contents.faults = [late]
        #expect(Self.text(contents) == expected)
    }

    @Test("A gap in the times lasts while an older backup still runs")
    func slowBackupInGap() {
        var (contents, late) = (Self.contents(), RestoreGap(.timesUnknown, "", after: 24, through: 30))
        (late.from, late.to) = (Self.time(24), Self.time(39))
        contents.faults = [late]
        contents.backups.append(
            StorageContents.Backup("slow", revision: 26, started: Self.time(26), finished: Self.time(35)))
        #expect(Self.text(contents) == "11-24, 35-60, TimesUnknown 24-30")
    }

    @Test("A segment that returns takes no promised time away", arguments: [10, 20, 30, 40, 50] as [Int64])
    func refill(segment: Int64) {
        func seconds(_ late: RestoreGap, without lost: [Int64]) -> Set<Int64> {
            var contents = Self.contents(without: lost)
            contents.faults = [late]
            let spans = RestoreMap(contents).parts.spans
            return Set(
                spans.flatMap { stride(from: $0.from.secondsSinceEpoch, through: $0.to.secondsSinceEpoch, by: 1) })
        }
        for after: Int64 in 10..<60 {
            for through in after + 1...60 {
                var late = RestoreGap(.timesUnknown, "", after: after, through: through)
                (late.from, late.to) = (Self.time(after), Self.time(through + 3))
                #expect(
                    seconds(late, without: [segment]).isSubset(of: seconds(late, without: [])), "\(after)-\(through)")
            }
        }
    }

    @Test(
        "The time between two backups of one revision stays promised when the log catches up over it",
        arguments: [
            (30, 28, 32, "11-28, 31-36, 39-60, TimesUnknown 28-30, TimesUnknown 30-32"),
            (30, 28, 30, "11-28, 31-60, TimesUnknown 28-30"), (10, 8, 12, "11-36, 39-60, TimesUnknown 10-12"),
        ] as [(Int64, Int64, Int64, String)])
    func standstill(revision: Int64, after: Int64, through: Int64, expected: String) {
        var (contents, late) = (Self.contents(), RestoreGap(.timesUnknown, "", after: after, through: through))
        (late.from, late.to) = (Self.time(after), Self.time(39))
        contents.faults = [late]
        contents.backups.removeAll { $0.revision > revision && $0.started < Self.time(36) }
        contents.backups.append(
            StorageContents.Backup("awake", revision: revision, started: Self.time(36), finished: Self.time(37)))
        #expect(Self.text(contents) == expected)
    }

    @Test("After a downgrade, the backups of the newer version promise nothing")
    func downgrade() {
        var contents = Self.contents()
        for index in contents.backups.indices { contents.backups[index].etcdVersion = "3.6.4" }
        contents.version = EtcdVersion(3, 5, 30)
        #expect(Self.text(contents) == "NewerVersion 9-")
        contents.backups[2].etcdVersion = "3.5.30"
        #expect(Self.text(contents) == "51-60, NewerVersion 9-50")
    }

    @Test(
        "Nothing is promised that no installed etcd reads",
        arguments: [
            (nil, "11-60"), ([4, 5], "11-60"), ([6], "11-60"), ([4], "NewerVersion 9-"), ([], "NewerVersion 9-"),
        ] as [([Int]?, String)])
    func installed(minors: [Int]?, expected: String) {
        var contents = Self.contents()
        for index in contents.backups.indices { contents.backups[index].etcdVersion = "3.5.30" }
        (contents.version, contents.installed) = (EtcdVersion(3, 5, 30), minors?.map { EtcdVersion(3, $0, 0) })
        #expect(Self.text(contents) == expected)
        #expect(RestoreMap(contents).faults.first?.missingVersion == (expected == "11-60" ? nil : "3.5.30"))
    }
}
