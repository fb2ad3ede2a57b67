@testable import Client
import Model
import Report
import Terminal
import Testing

/// The report of a period, from journals to text.
struct PeriodReportTests {
    /// 2027-01-15T08:00:00Z.
    static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
    static let start = now - .seconds(6 * 3600)

    static func at(_ seconds: Int) -> Timestamp { start + .seconds(seconds) }

    static func incident(
        _ code: FindingCode, _ severity: Severity, _ message: String, _ from: Int, _ to: Int?,
        _ impact: Incident.Impact = .serving, _ adjust: (inout Incident) -> Void = { _ in }
    ) -> Incident {
        var incident = Incident(code, severity, message, start: at(from), end: to.map(at), impact: impact)
        adjust(&incident)
        return incident
    }

    static func journal(
        _ name: String, _ incidents: [Incident] = [], _ adjust: (inout ClusterJournal) -> Void = { _ in }
    ) -> ClusterJournal {
        var journal = ClusterJournal(JournalSubject(namespace: "default", name: name))
        journal.uid = name
        journal.firstTime = start - .seconds(86_400)
        journal.incidents = incidents
        adjust(&journal)
        return journal
    }

    static func report(
        _ journals: [ClusterJournal], watched: [TimeSpan] = [TimeSpan(start, now)], present: [ClusterReport] = [],
        since: Timestamp = start, _ extent: PeriodBuilder.Extent = .usual
    ) -> PeriodReport {
        let excerpt = JournalExcerpt(journals: journals, watched: watched)
        return PeriodBuilder(excerpt, present: present, during: TimeSpan(since, now), extent).report()
    }

    @Test("A reader of the text can say what happened, when, for how long, and who did what")
    func night() {
        let orders = Self.journal(
            "orders",
            [
                Self.incident("VersionDefective", .info, "etcd 3.4.23 has a known defect", -80_000, nil),
                Self.incident(.quorumLost, .critical, "the cluster has no leader", 600, 690, .noQuorum) {
                    $0.endedBy = "the controller restarted orders-1"
                },
                Self.incident(.memberSilent, .warning, "orders-1 does not answer", 605, 700),
                Self.incident(.readsTimeOut, .warning, "reads time out", 610, 690),
                Self.incident(.memberUnreachable, .info, "orders-2 is stopped", 7200, 7205) {
                    $0.plannedWork = "upgrade"
                },
            ]
        ) {
            $0.tally.backupsMade = 5
            $0.tally.backupsMissed = 1
            $0.tally.worstExposure = .seconds(7500)
            let field = RecordedChange.ChangedField("spec.backup.suspend", from: "false", to: "true")
            $0.changes = [
                RecordedChange(
                    .changed, kind: "EtcdCluster", name: "orders", by: "alice", at: Self.at(9000), fields: [field],
                    effects: ["suspended the backups"])
            ]
        }
        let carts = Self.journal("carts", [Self.incident(.backupFailing, .warning, "the bucket hangs", -60, nil)])
        #expect(
            PeriodText(paint: Paint(isEnabled: false)).lines(Self.report([carts, orders])).joined(separator: "\n")
                == """
                In the 6h until 2027-01-15 08:00:00 UTC, 2 of 2 clusters had 2 incidents (1 critical, 1 continuing); \
                orders took no writes for 1m 30s; alice made 1 change.
                Advice that lasted all the time: VersionDefective (orders). See "lodestone report".

                TIME (UTC)   CLUSTER   TYPE       LASTED              WHAT HAPPENED
                01:59:00     carts     Warning    6h 1m, continuing   the bucket hangs [BackupFailing]
                                                                        began before the period
                02:10:00     orders    Critical   1m 30s              the cluster has no leader [QuorumLost]
                                                                        orders-1 does not answer
                                                                        no quorum and no writes; ended at 02:11:30: \
                the controller restarted orders-1
                04:00:00     orders    Planned    5s                  orders-2 is stopped [MemberUnreachable]
                                                                        during planned work: upgrade
                04:30:00     orders    Change                         alice suspended the backups
                                                                        spec.backup.suspend: from false to true

                CLUSTER   WORST STATE   NO QUORUM   NO WRITES   UNKNOWN   WORST EXPOSURE   BACKUPS            TRIAL RESTORES
                orders    Critical      1m 30s      1m 30s      none      2h 5m            5 made, 1 missed   0 made, 0 missed
                carts     Attention     none        none        none      Unknown          0 made, 0 missed   0 made, 0 missed
                """)
    }

    @Test("A time in which no controller watched is Unknown, also during an open outage")
    func unwatched() {
        let outage = Self.incident(.quorumLost, .critical, "no leader", 100, 1100, .noQuorum)
        let watched = [TimeSpan(Self.start, Self.at(200)), TimeSpan(Self.at(1000), Self.now - .seconds(20))]
        let report = Self.report([Self.journal("a", [outage]), Self.journal("b")], watched: watched)
        #expect(report.clusters.map(\.secondsWithoutQuorum) == [200, 0])
        #expect(report.clusters.map(\.secondsUnknown) == [800, 800])
        #expect(report.clusters[1].state == .unknown && report.clusters[1].cells[0] == "none seen")
        #expect(report.entries.map(\.lasted) == ["16m 40s", "13m 20s"])
        #expect(report.summary.hasSuffix("no controller watched for 13m 20s."))

        let blind = Self.report([Self.journal("b")], watched: [])
        #expect(blind.state == .unknown && blind.clusters[0].secondsWithoutWrites == nil)
        #expect(blind.clusters[0].cells == ["Unknown", "Unknown", "6h", "Unknown", "Unknown", "Unknown"])
    }

    @Test("The time before the history is Unknown, unless the cluster did not exist")
    func beginning() {
        let journals = [
            Self.journal("older") { $0.firstTime = Self.at(3600) },
            Self.journal("newer") { $0.firstTime = Self.at(7200) },
        ]
        let report = Self.report(journals, watched: [TimeSpan(Self.at(3600), Self.now)])
        #expect(
            report.clusters.map { "\($0.name) \($0.secondsUnknown) \($0.state)" } == [
                "older 3600 unknown", "newer 0 ok",
            ])
        #expect(report.notes == ["The history begins at 2027-01-15 03:00:00 UTC; the time before is Unknown."])

        let old = Self.journal("old") { $0.firstTime = Self.now - .seconds(200 * 86_400) }
        let year = Self.report([old], since: Self.now - .seconds(365 * 86_400))
        #expect(year.knownSince == Self.now - JournalExcerpt.retention && year.notes[0].contains("keeps 90d"))
    }

    @Test("A symptom that outlasts its cause has its own entry, and the full report has all")
    func symptoms() {
        let journal = Self.journal(
            "a",
            [
                Self.incident(.quorumLost, .critical, "no leader", 0, 60, .noQuorum),
                Self.incident(.memberUnreachable, .warning, "a-1 is down", 0, 3000),
                Self.incident(.readsTimeOut, .warning, "reads time out", 5, 70),
            ])
        #expect(Self.report([journal]).entries.map(\.symptoms) == [[.readsTimeOut], []])
        #expect(Self.report([journal], .full).entries.count == 3)
    }

    @Test("A cluster that fails because it has lost its quorum is one outage")
    func failureWithoutQuorum() {
        let journal: ClusterJournal = Self.journal(
            "a",
            [
                Self.incident(.clusterQuorumLost, .critical, "0 of 3 members run", 0, 75, .noQuorum),
                Self.incident(.clusterFailed, .critical, "0 of 3 members have their data", 0, 78),
            ])
        #expect(Self.report([journal]).entries.map(\.symptoms) == [[.clusterFailed]])
    }

    @Test("A request comes before the work of the same second, and a deletion is called so")
    func changes() {
        let journal = Self.journal("a") {
            $0.changes = [
                RecordedChange(
                    .performed, kind: "EtcdCluster", name: "a", by: "", at: Self.at(5), effects: ["stopped a"]),
                RecordedChange(
                    .deleted, kind: "EtcdCluster", name: "a", by: "bob", at: Self.at(5) + .milliseconds(400),
                    effects: ["asked to stop it"]),
            ]
        }
        let expected = ["bob deleted EtcdCluster a and asked to stop it", "the controller stopped a"]
        #expect(Self.report([journal]).entries.map(\.message) == expected)
        #expect(Self.report([journal]).entries.map(\.details) == [[], ["a repair"]])
    }

    @Test(
        "A planned incident within the controller's work has its own entry only if it cost clients something",
        arguments: [
            (104, 107, .serving, 1), (104, 107, .noQuorum, 2), (104, 107, .noWrites, 2), (104, 107, .unknown, 2),
            (90, 104, .serving, 2), (104, 200, .serving, 2),
        ] as [(Int, Int, Incident.Impact, Int)])
    func plannedWork(from: Int, to: Int, impact: Incident.Impact, entries: Int) {
        var work = RecordedChange(.performed, kind: "EtcdCluster", name: "a", by: "", at: Self.at(100))
        (work.end, work.isPlanned) = (Self.at(105), true)
        let incident = Self.incident(.clusterDegraded, .info, "a-0 restarts", from, to, impact) {
            $0.plannedWork = "the restart"
        }
        let journal = Self.journal("a", [incident]) { $0.changes = [work] }
        #expect(Self.report([journal]).entries.count == entries && Self.report([journal], .full).entries.count == 2)
    }

    @Test("A backup that was not due differs from one that is not scheduled, and a short exposure is a bound")
    func quietFigures() {
        var cluster = ClusterReport()
        (cluster.namespace, cluster.name, cluster.backup.isScheduled) = ("default", "a", true)
        let journal = Self.journal("a") { $0.tally.worstExposure = .zero }
        let cells = Self.report([journal], present: [cluster]).clusters[0].cells
        #expect(Array(cells.suffix(3)) == ["under 1m; Unknown now", "0 made, 0 missed", "not scheduled"])
    }

    @Test("Only advice that was there from the start leaves the timeline")
    func advice() {
        var cluster = ClusterReport()
        (cluster.namespace, cluster.name) = ("default", "a")
        var defect = Finding("VersionDefective", .warning, "old", remedy: Remedy())
        defect.check = "version"
        cluster.findings = [ReportedFinding(defect)]
        let incidents = [
            Self.incident(.noBackup, .info, "no backup yet", 100, 104),
            Self.incident("VersionDefective", .warning, "old", 130, nil),
            Self.incident("BackupsEnded", .info, "suspended", 140, nil),
        ]
        let report = Self.report([Self.journal("a", incidents) { $0.firstTime = Self.at(100) }], present: [cluster])
        #expect(report.entries.map(\.code) == ["BackupsEnded"])
        #expect(report.notes.last?.contains("VersionDefective (a)") == true)
    }

    @Test("The limit keeps the most severe entries, in the order of time")
    func limit() {
        let noise = (1...300).map { Self.incident(.slowProbe, .warning, "slow", $0 * 60, $0 * 60 + 5) }
        let journals = [Self.journal("a", [Self.incident(.hashesDiffer, .critical, "a-2 differs", 0, 9)] + noise)]
        let report = Self.report(journals)
        #expect(report.entries.count == 200 && report.omittedEntries == 101 && report.entries[0].code == .hashesDiffer)
        #expect(report.entries.map(\.time) == report.entries.map(\.time).sorted())
        #expect(report.summary.contains("301 incidents") && report.notes[0].contains("--detail full"))
        #expect(Self.report(journals, .newest(2)).entries.map(\.time) == [Self.at(299 * 60), Self.at(300 * 60)])
    }

    @Test("The present exposure counts, and a cluster without a journal is Unknown")
    func present() {
        var cluster = ClusterReport()
        (cluster.namespace, cluster.name) = ("default", "a")
        cluster.loss = PossibleLoss(.recent)
        cluster.loss.keptUntil = Self.now - .seconds(500)
        let journal = Self.journal("a") { $0.tally.worstExposure = .seconds(60) }
        #expect(Self.report([journal], present: [cluster]).clusters[0].worstExposureSeconds == 500)
        #expect(Self.report([], present: [cluster]).clusters.map(\.state) == [.unknown])
    }

    @Test("The text of users cannot add a line, a colour or a command")
    func inert() {
        let text = "x\n02:00:00 \u{1B}[2J`rm`"
        let change = RecordedChange(
            .changed, kind: "EtcdCluster", name: "a", by: text, at: Self.at(5),
            fields: [.init(text, from: text, to: text)],
            effects: [text])
        let incident = Self.incident(.slowProbe, .warning, text, 0, 9) { ($0.endedBy, $0.plannedWork) = (text, text) }
        let report = Self.report([Self.journal("a", [incident]) { $0.changes = [change] }])
        let lines = PeriodText(paint: Paint(isEnabled: false)).lines(report)
        #expect(lines.count == 10 && !lines.joined().contains { "\n\u{1B}`".contains($0) })
    }
}
