import Model
import Report
import Testing

/// The page of a period, as `report --since -o html` writes it.
struct PeriodPageTests {
    private static let start = Timestamp(secondsSinceEpoch: 1_800_000_000)

    /// A period of 10,000 seconds, so 100 seconds are one percent of a lane.
    private static func report(clusters: Int = 1, _ entries: [PeriodEntry] = []) -> PeriodReport {
        var report = PeriodReport()
        report.since = start
        report.knownSince = start
        report.until = start + .seconds(10000)
        report.entries = entries
        report.clusters = (0..<clusters).map {
            var cluster = PeriodCluster()
            cluster.namespace = "default"
            cluster.name = "c\($0)"
            cluster.subject = cluster.name
            return cluster
        }
        return report
    }

    private static func entry(
        _ type: PeriodEntry.EntryType, _ label: PeriodEntry.Label, _ from: Int, _ to: Int?, cluster: String = "c0"
    ) -> PeriodEntry {
        var entry = PeriodEntry()
        entry.type = type
        entry.label = label
        entry.time = start + .seconds(from)
        entry.end = to.map { start + .seconds($0) }
        entry.isContinuing = to == nil && type != .change
        entry.namespace = cluster.isEmpty ? "" : "default"
        entry.cluster = cluster
        return entry
    }

    /// The HTML of each lane.
    private static func lanes(_ report: PeriodReport) -> [Substring] {
        PeriodPage(report).html.split(separator: #"<div class="lane">"#).dropFirst()
            .map { $0.split(separator: "</div>")[0] }
    }

    @Test("Each entry has its own sign at its time, and a short one stays visible")
    func signs() throws {
        let rows: [(PeriodEntry, String)] = [
            (Self.entry(.incident, .critical, 1000, 1500), #"sign-critical" x="10.0%" y="11" width="5.0%""#),
            (Self.entry(.incident, .critical, 1000, 1001), #"sign-critical" x="10.0%" y="11" width="0.4%""#),
            (Self.entry(.incident, .critical, 10000, nil), #"sign-critical" x="99.6%" y="11" width="0.4%""#),
            (Self.entry(.incident, .warning, -500, nil), #"sign-warning" x="0.0%" y="25" width="100.0%""#),
            (Self.entry(.incident, .planned, 200, 400), #"sign-planned" x="2.0%" y="1" width="2.0%""#),
            (Self.entry(.unknown, .unknown, 0, 5000, cluster: ""), #"sign-unknown" x="0.0%" y="1" width="50.0%""#),
            (Self.entry(.change, .change, 2500, nil), #"<svg x="25.0%"><path class="sign-change""#),
            (Self.entry(.work, .planned, 2500, 2500), #"<svg x="25.0%"><path class="sign-work""#),
        ]
        for (entry, shape) in rows {
            let lane = try #require(Self.lanes(Self.report([entry])).first)
            #expect(lane.contains(shape), "\(lane)")
        }
    }

    @Test("The time before the history is unknown in every lane, or the timeline says that it begins later")
    func beforeHistory() {
        var report = Self.report(clusters: 2)
        report.knownSince = Self.start + .seconds(2000)
        #expect(Self.lanes(report).map { $0.contains(#"sign-unknown" x="0" y="1" width="20.0%""#) } == [true, true])
        report.clusters[1].secondsUnknown = 8000
        #expect(Self.lanes(report).map { $0.contains(#"sign-unknown" x="0" y="1" width="100.0%""#) } == [false, true])
        report.knownSince = Self.start + .seconds(9000)
        #expect(PeriodPage(report).html.contains("The timeline begins with the history, at 2027-01-15 10:30:00 UTC."))
    }

    @Test("Quiet clusters of a large fleet share a lane, unless entries were left out; each has its figures")
    func largeFleet() {
        var report = Self.report(clusters: 1000, [Self.entry(.incident, .critical, 0, 90, cluster: "c7")])
        #expect(Self.lanes(report).map { $0.dropFirst(6).prefix { $0 != "<" } } == ["c7", "999 other clusters"])
        #expect(PeriodPage(report).html.ranges(of: #"scope="row""#).count == 1000)
        report.omittedEntries = 1
        #expect(Self.lanes(report).count == 1)
        #expect(PeriodPage(report).html.contains("1 of 1000 clusters"))
    }

    @Test(
        "Users' text stays text in every place",
        arguments: [
            ("</title><script>x</script>", "&lt;/title&gt;&lt;script&gt;x&lt;/script&gt;"),
            ("\" onload='x' &lt;", "&quot; onload=&#39;x&#39; &amp;lt;"), ("<\u{338}b", "&lt;\u{338}b"),
            ("a\u{202E}b\u{1B}", #"a\xe2\x80\xaeb\x1b"#),
        ])
    func text(typed: String, escaped: String) {
        func page(_ text: String) -> String {
            var entry = Self.entry(.incident, .critical, 0, 90)
            entry.subject = text
            entry.message = text
            entry.details = [text]
            var report = Self.report([entry])
            report.summary = text
            report.notes = [text]
            report.clusters[0].subject = text
            report.clusters[0].cells = [text]
            return PeriodPage(report).html
        }
        let plain = page("PLACE")
        #expect(plain.ranges(of: "PLACE").count == 9)
        #expect(page(typed) == plain.replacing("PLACE", with: escaped))
        #expect(plain.contains(#"Content-Security-Policy" content="default-src 'none';"#))
        for part in ["<script", "href", "src=", "://", "@import"] { #expect(!plain.contains(part), "\(part)") }
    }
}
