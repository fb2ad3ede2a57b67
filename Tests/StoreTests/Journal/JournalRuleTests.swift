import Model
import Testing

@testable import Store

/// Entries for the tests of the journal; times are seconds after the start of a week.
enum JournalCase {
    static let orders = JournalSubject(namespace: "default", name: "orders")
    static let always = TimeSpan(at(-400 * 86400), at(400 * 86400))

    static func at(_ seconds: Int) -> Timestamp { Timestamp(secondsSinceEpoch: 2810 * 604_800 + Int64(seconds)) }

    static func incident(
        _ start: Int, _ end: Int?, _ severity: Severity = .warning, code: FindingCode = .memberSilent,
        impact: Incident.Impact = .serving, message: String = "m-0 does not answer"
    ) -> Incident {
        Incident(code, severity, members: ["m-0"], message, start: at(start), end: end.map(at), impact: impact)
    }

    static func change(_ time: Int, from: Int = 0, path: String = "spec.size", user: String = "ci") -> RecordedChange {
        RecordedChange(
            .changed, kind: "EtcdCluster", name: "orders", by: user, at: at(time),
            fields: [.init(path, from: "\(from)", to: "\(from + 1)")])
    }

    static func backup(exposure: Int = 3600) -> BackupTally {
        var tally = BackupTally()
        (tally.backupsMade, tally.worstExposure) = (1, .seconds(exposure))
        return tally
    }
}

/// The pure rules of the journal: its bytes, folding, limits and expiry.
struct JournalRuleTests {
    private typealias Case = JournalCase

    private func added(_ entries: [PageEntry]) -> WeekEntries {
        entries.reduce(into: WeekEntries()) { $0.add($1) }
    }

    private func incidents(_ week: WeekEntries) -> [Incident] {
        week.entries.compactMap { if case .incident(let incident) = $0 { incident } else { nil } }
    }

    @Test("A page returns each field, ignores unknown ones, and is never misread when it is cut short")
    func pages() throws {
        var incident = Case.incident(0, 90, .critical, impact: .noWrites, message: "<b>ü\n\0")
        (incident.source, incident.endedBy, incident.plannedWork) = ("health", "a restart", "an upgrade")
        incident.spells = [.init(TimeSpan(Case.at(0), Case.at(90)), count: 3, duration: .seconds(40))]
        var change = Case.change(5)
        change.changedFields += [.init("data.password", from: nil, to: nil), .init("spec.note", from: "", to: nil)]
        (change.end, change.omittedFields, change.effects) = (Case.at(6) + .milliseconds(7), 2, ["a", "b"])
        (change.isPlanned, change.isDangerous, change.count, change.action) = (true, true, 12, .performed)
        let entries: [PageEntry] = [.incident(incident), .change(change), .incident(Case.incident(7, nil))]
        let page = PageEntry.page(of: entries)
        let unknown = Packer.page { $0.add(9, text: "later") }.dropFirst()
        #expect(try PageEntry.entries(in: page + unknown) == entries)
        #expect(
            try PageEntry.entries(in: page, during: TimeSpan(Case.at(50), Case.at(60))) == [entries[0], entries[2]])
        for length in page.indices {
            #expect(entries.starts(with: (try? PageEntry.entries(in: Array(page[..<length]))) ?? []))
        }
        #expect(throws: UnreadablePage.self) { try PageEntry.entries(in: [2] + page.dropFirst()) }
    }

    @Test("The bytes of format 1 stay readable")
    func format() throws {
        let page: [UInt8] = [1, 10, 13, 8, 0xE8, 7, 16, 0xD1, 15, 26, 1, 88, 48, 2, 120, 5]
        let expected = Incident(
            "X", .critical, "", start: Timestamp(secondsSinceEpoch: 1), end: Timestamp(secondsSinceEpoch: 3))
        #expect(try PageEntry.entries(in: page) == [.incident(expected)])
    }

    @Test(
        "Incidents fold from the sixth of a day, and keep their count and time",
        arguments: [(5, 600, 5), (6, 600, 1), (14, 43200, 14), (2016, 300, 7)])
    func flapping(count: Int, pause: Int, entries: Int) {
        let all = (0..<count).map { Case.incident($0 * pause, $0 * pause + 20, impact: .noQuorum) }
        let week = added((all + all.suffix(3)).map(PageEntry.incident))
        let kept = incidents(week)
        #expect(kept.count == entries)
        #expect(kept.reduce(0) { $0 + $1.count } == count)
        #expect(kept.time(in: Case.always) == .seconds(20 * count))
        let morning = TimeSpan(Case.at(1000), Case.at(30000))
        #expect(abs((kept.time(in: morning) - all.time(in: morning)).seconds) <= 40)
        #expect(PageEntry.page(of: week.entries).count < 6000)
    }

    @Test("A fold keeps the worst state and the times of a long occurrence, and takes in nothing else")
    func worst() throws {
        var all = (0..<150).map { Case.incident($0 * 60, $0 * 60 + 10) }
        all.insert(Case.incident(9000, 12000, .critical, message: "worst"), at: 150)
        all += (0..<20).map { Case.incident(12060 + $0 * 60, 12070 + $0 * 60) }
        let others = [Case.incident(30, 40, code: .slowProbe), Case.incident(30, 40, impact: .noWrites)]
        let kept = incidents(added((others + all).map(PageEntry.incident)))
        #expect(Array(kept.dropLast()) == others)
        let folded = try #require(kept.last)
        #expect(folded.severity == .critical && folded.message == "worst" && folded.end == all.last?.end)
        #expect(folded.spells.contains(.init(TimeSpan(Case.at(9000), Case.at(12000)))))
    }

    @Test("Changes of one field fold from the eleventh of a day", arguments: [(10, 10), (11, 1), (1008, 7)])
    func pipeline(count: Int, entries: Int) {
        let other = PageEntry.change(Case.change(30, user: "ann"))
        let all = (0..<count).map { PageEntry.change(Case.change($0 * 600, from: $0)) }
        let week = added([other] + all + all.suffix(1))
        let kept = week.entries.dropFirst().compactMap { if case .change(let change) = $0 { change } else { nil } }
        #expect(week.entries.first == other)
        #expect(kept.count == entries && kept.reduce(0) { $0 + $1.count } == count)
        #expect(kept.first?.changedFields.first?.from == "0" && kept.last?.changedFields.first?.to == "\(count)")
    }

    @Test("A limit cuts the least important entries first, and of those the oldest")
    func cutting() {
        var deletion = Case.change(0)
        deletion.action = .deleted
        let entries: [PageEntry] = [
            .change(deletion), .incident(Case.incident(1, 2, .critical)), .incident(Case.incident(5, 6)),
            .change(Case.change(3, user: "ann")), .incident(Case.incident(7, 8, .info)),
        ]
        let crowd = (0..<202).map { PageEntry.change(Case.change(100 + $0, path: "p\($0)")) }
        let pieces = JournalLimits.pieces(of: entries + crowd)
        var (expected, bytes): (Set<Int>, Int) = ([], 0)
        for index in [5, 6, 4, 3, 2, 7] {
            #expect(JournalLimits.cut(pieces, by: bytes) == expected)
            expected.insert(index)
            bytes += pieces[index].byteCount
        }
    }

    @Test(
        "Only the largest histories give way to the limit for all",
        arguments: [([10, 20], 80), ([10, 500], 80), ([10, 70, 500], 45), ([60, 60, 60, 60], 25), ([], 80)])
    func shares(sizes: [Int], share: Int) {
        #expect(JournalLimits(subject: 80, total: 100).share(among: sizes) == share)
    }

    @Test("A week expires 90 days after its end", arguments: [(96, false), (97, true)])
    func expiry(days: Int, hasExpired: Bool) {
        #expect(JournalWeek(of: Case.at(5)).hasExpired(at: Case.at(days * 86400)) == hasExpired)
    }

    @Test("Texts and lists have limits")
    func texts() {
        var change = Case.change(0)
        let long = String(repeating: "ü", count: 500)
        change.changedFields = Array(repeating: .init(long, from: long, to: long), count: 30)
        change.effects = Array(repeating: long, count: 30)
        let kept = change.limited
        #expect(kept.omittedFields == 6 && kept.effects.last == "and 18 more")
        #expect(kept.changedFields.first?.to == String(repeating: "ü", count: 98) + "…")
        #expect(PageEntry.change(kept).byteCount < 20_000)
    }

    @Test("Tallies keep their sum in a small page, and the newest keep their times", arguments: [3600, 60])
    func tallies(pause: Int) throws {
        var tallies = TallyPage()
        let marks = stride(from: 0, to: 604_800, by: pause).map {
            TallyPage.Mark(second: Case.at($0).secondsSinceEpoch, tally: Case.backup(exposure: $0 == 0 ? 9000 : pause))
        }
        tallies.add(marks)
        tallies.add(marks.suffix(2))
        let (page, week) = (tallies.page, JournalWeek(of: Case.at(0)))
        #expect(try TallyPage(page: page) == tallies && page.count < 4096)
        let whole = try TallyPage.sum(of: page, in: week, during: Case.always)
        #expect(whole.backupsMade == marks.count && whole.worstExposure == .seconds(9000))
        let last = try TallyPage.sum(of: page, in: week, during: TimeSpan(Case.at(604_800 - 7200), Case.at(604_800)))
        #expect(last.backupsMade == 7200 / pause && last.worstExposure == .seconds(pause))
    }

    @Test("Too many watched times lose some, and never close a gap")
    func watched() {
        var page = WatchedPage()
        let spans = (0..<1100).map { TimeSpan(Case.at($0 * 10), Case.at($0 * 10 + 5)) }
        page.add(spans)
        #expect(page.spans.count == 1024 && Set(page.spans).isSubset(of: spans) && page.spans.last == spans.last)
        #expect(WatchedPage(page: page.page) == page)
    }

    @Test("A damaged spell lasts no longer than its time")
    func damagedSpell() throws {
        var incident = Case.incident(0, 90)
        incident.spells = [.init(TimeSpan(Case.at(0), Case.at(90)), count: 3, duration: .seconds(Int64.max))]
        let read = try PageEntry.entries(in: PageEntry.page(of: [.incident(incident)]))
        #expect(incidents(added(read)).time(in: Case.always) == .seconds(90))
    }
}
