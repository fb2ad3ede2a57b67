import Inspectors
import Model
import Report
import Testing
import Threads
import Transport

@testable import Controller
@testable import Plans

/// The problems of a fleet, and how messages show them.
@Suite("Messages about problems")
struct NotificationTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_795_237_200)

    private static func cluster(_ name: String, _ change: (inout EtcdCluster) -> Void = { _ in }) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: name)
        cluster.spec.provider = .imported
        cluster.spec.$backup = .declined
        cluster.status.phase = .running
        cluster.status.observedTime = now
        cluster.status.backup = ClusterBackupStatus()
        cluster.status.backup?.lastSuccessTime = now
        change(&cluster)
        return cluster
    }

    private static func inspection(_ cluster: String, _ findings: [Finding]) -> EtcdInspection {
        var inspection = EtcdInspection()
        inspection.metadata = ObjectMeta(name: "\(cluster)-health")
        inspection.spec.clusterRef.name = cluster
        inspection.status.verdict = .degraded
        inspection.status.lastRunTime = now
        inspection.status.findings = findings
        return inspection
    }

    private static func problems(_ cluster: EtcdCluster, _ findings: [Finding]) -> FleetProblems {
        ReportedProblems.collect(
            FleetRecords(clusters: [cluster], inspections: [inspection(cluster.metadata.name, findings)]), at: now)
    }

    private static let silent = Finding(
        .memberSilent, .warning, members: ["orders-1"], "orders-1 does not answer", remedy: "Read its log.")

    @Test("One cause gives one problem")
    func causes() {
        let degraded = Self.cluster("orders") { $0.status.phase = .degraded }
        let found = Self.problems(degraded, [Self.silent, Finding(.backupLost, .critical, "gone", remedy: "")])
        #expect(Set(found.problems.map(\.id.code)) == [.clusterDegraded, .backupLost])
        // Findings with one code are one problem with all members.
        var other = Self.silent
        (other.members, other.message) = (["orders-2"], "orders-2 does not answer")
        let joined = Self.problems(Self.cluster("orders"), [Self.silent, other]).problems
        #expect(joined.map(\.finding.members) == [["orders-1", "orders-2"]])
        #expect(joined.map(\.finding.message) == ["orders-1 does not answer; orders-2 does not answer"])
    }

    @Test("Declared work explains what it disturbs, for an hour, and nothing critical")
    func work() {
        func work(_ minutes: Int64, _ severity: Severity = .warning, _ code: FindingCode = .memberSilent) -> String? {
            let cluster = Self.cluster("orders") { cluster in
                var operation = ClusterOperation()
                (operation.type, operation.startTime) = (.defragment, Self.now - .seconds(minutes * 60))
                cluster.status.operation = operation
            }
            var finding = Self.silent
            (finding.severity, finding.code) = (severity, code)
            return Self.problems(cluster, [finding]).problems.first { $0.id.code == code }?.work
        }
        #expect(work(1) == "the requested defragmentation")
        #expect(work(61) == nil)
        #expect(work(1, .critical) == nil)
        // Checks declare which of their findings work can cause.
        #expect(work(1, .warning, "VersionsDiffer") != nil)
        #expect(work(1, .warning, "VersionDefective") == nil)
    }

    /// A migration of `orders`.
    private static func migration(_ phase: MigrationPhase, _ conditions: [Condition] = []) -> EtcdMigration {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move")
        (migration.spec.sourceRef.name, migration.spec.destinationRef.name) = ("orders", "new")
        migration.status.phase = phase
        for condition in conditions {
            migration.status.conditions.set(condition, at: now - .seconds(7200), generation: 1)
        }
        return migration
    }

    @Test("The record of a way back is no problem of its own", arguments: [false, true])
    func wayBack(isWayBack: Bool) {
        var migration = Self.migration(.failed, [])
        migration.spec.reverses = isWayBack ? LocalReference(name: "first") : nil
        let problems = ReportedProblems.collect(FleetRecords(migrations: [migration]), at: Self.now).problems
        #expect(problems.map(\.id.code) == (isWayBack ? [] : [.migrationProblem]))
    }

    @Test("A completed migration explains without a limit that its source is frozen, and nothing else")
    func frozenSource() {
        func work(_ phase: MigrationPhase, _ code: FindingCode) -> String? {
            let frozen = Condition(.sourceFrozen, .true, reason: "FrozenByMigration", message: "")
            let records = FleetRecords(
                clusters: [Self.cluster("orders")],
                inspections: [Self.inspection("orders", [Finding(code, .warning, "it is frozen", remedy: "")])],
                migrations: [Self.migration(phase, [frozen])])
            return ReportedProblems.collect(records, at: Self.now).problems.first { $0.id.code == code }?.work
        }
        #expect(work(.completed, .frozenByMigration) == "the cut-over of move")
        #expect(work(.cutOver, .frozenByMigration) == nil)
        #expect(work(.completed, .memberSilent) == nil)
    }

    @Test(
        "A migration is a problem of its source if the report shows trouble",
        arguments: [
            (.ready, .synced, .true, "CaughtUp", nil), (.ready, .synced, .false, "Behind", .warning),
            (.ready, .synced, .false, "SourceHistoryChanged", .critical),
            (.seeding, .proven, .unknown, "NotCompared", nil), (.completed, .sourceFrozen, .false, "NotFrozen", nil),
            (.completed, .sourceFrozen, .false, "WritesAfterCutover", .critical),
            (.completed, .synced, .false, "LateWritesConflict", .critical),
        ] as [(MigrationPhase, ConditionType, ConditionStatus, String, Severity?)])
    func migrations(
        phase: MigrationPhase, type: ConditionType, status: ConditionStatus, reason: String, severity: Severity?
    ) {
        let migration = Self.migration(phase, [Condition(type, status, reason: reason, message: "7 keys")])
        let orders = Self.cluster("orders") { $0.metadata.labels = ["tier": "gold"] }
        let problem = ReportedProblems.collect(FleetRecords(clusters: [orders], migrations: [migration]), at: Self.now)
            .problems.first { $0.id.code == .migrationProblem }
        #expect(problem?.finding.severity == severity)
        guard let problem else { return }
        #expect(problem.id.cluster == "orders" && problem.id.object == "move" && problem.labels == ["tier": "gold"])
        #expect(problem.finding.message == "migration move to new: 7 keys")
    }

    @Test("Different data after a comparison is critical, and a migration that failed is a warning")
    func badMigrations() {
        var different = Self.migration(
            .ready, [Condition(.proven, .false, reason: "Different", message: "3 of 500 keys differ")])
        different.status.proof = MigrationProof()
        different.status.proof?.verdict = .different
        different.status.proof?.differenceCount = 3
        let problem = ReportedProblems.problem(of: different, at: Self.now)
        #expect(problem?.finding.severity == .critical)
        #expect(problem?.finding.message == "migration move to new: 3 of 500 keys differ")
        let failed = ReportedProblems.problem(of: Self.migration(.failed), at: Self.now)
        #expect(failed?.finding.severity == .warning)
        #expect(failed?.finding.remedy.contains("`lodestone delete em move`") ?? false)
    }

    @Test("Accepted differences are no problem, and a comparison that was not possible does not end one")
    func comparisons() {
        func fleet(_ migration: EtcdMigration) -> FleetProblems {
            ReportedProblems.collect(
                FleetRecords(clusters: [Self.cluster("orders")], migrations: [migration]), at: Self.now)
        }
        var migration = Self.migration(.ready)
        let id = Problem.ID(of: migration)
        var proof = MigrationProof()
        (proof.verdict, proof.differenceCount) = (.different, 1)
        proof.differences = [MigrationDifference(code: "Leases", subject: "7", message: "it is missing")]
        migration.status.proof = proof
        #expect(fleet(migration).problems.map(\.id) == [id])
        #expect(!MigrationPlan.allows(proof, migration.spec) && !migration.hasAcceptedDifferences)
        migration.spec.verification.accept = ["Leases"]
        #expect(fleet(migration).problems.isEmpty && !fleet(migration).isUncertain(id))
        // The report accepts what the cut-over accepts.
        #expect(MigrationPlan.allows(proof, migration.spec) && migration.hasAcceptedDifferences)
        // Another problem does not repeat the accepted differences.
        var late = migration
        for (type, message) in [(.proven, "1 lease differs"), (.synced, "9 behind")] as [(ConditionType, String)] {
            late.status.conditions.set(
                Condition(type, .false, reason: "Behind", message: message), at: Self.now, generation: 1)
        }
        #expect(fleet(late).problems.map(\.finding.message) == ["migration move to new: 9 behind"])
        migration.status.proof?.verdict = .unknown
        #expect(fleet(migration).problems.isEmpty && fleet(migration).isUncertain(id))
        migration.status.phase = .cancelled
        #expect(!fleet(migration).isUncertain(id))
    }

    @Test("The state of a cluster that was not observed is unknown")
    func staleness() {
        let old = Self.cluster("orders") { $0.status.observedTime = Self.now - .seconds(600) }
        #expect(Self.problems(old, []).uncertain == [.init(namespace: "default", name: "orders")])
        #expect(Self.problems(old, []).problems.map(\.id.code) == [.statusStale])
        // Until then, the last known phase explains what was found before a restart.
        var lost = old
        lost.status.phase = .quorumLost
        let found = Self.problems(lost, [Finding(.quorumLost, .critical, "no member serves", remedy: "")])
        #expect(found.problems.map(\.id.code) == [.statusStale])
        #expect(found.explained.map(\.code) == [.quorumLost])
    }

    @Test("A suspended health inspection makes the state unknown only if no other one judges it")
    func suspended() {
        var suspended = Self.inspection("orders", [])
        (suspended.metadata.name, suspended.spec.suspend) = ("orders-strict-health", true)
        suspended.status.lastRunTime = Self.now - .seconds(86_400)
        func isUncertain(_ inspections: [EtcdInspection]) -> Bool {
            let records = FleetRecords(clusters: [Self.cluster("orders")], inspections: inspections)
            return !ReportedProblems.collect(records, at: Self.now).uncertain.isEmpty
        }
        #expect(isUncertain([suspended]))
        #expect(!isUncertain([suspended, Self.inspection("orders", [])]))
    }

    private static func message(_ clusters: [String], ended: Bool = false, text: String = "it is broken")
        -> Notification
    {
        var batch = NotifierPlan.Batch()
        var open: [Problem.ID: Problem] = [:]
        for name in clusters {
            let problem = Problem(
                id: Problem.ID(namespace: "default", cluster: name, code: .quorumLost),
                finding: Finding(.quorumLost, .critical, text, remedy: "Run `lodestone report`."))
            var alert = NotifierAlert(problem, at: now)
            if ended {
                (alert.deliveredTime, alert.endTime) = (now, now + .seconds(60))
                batch.ended.append(alert)
            } else {
                open[problem.id] = problem
                batch.new.append(alert)
            }
        }
        return Notification(batch, of: "on-call", open, at: now)
    }

    @Test("Subjects name the clusters")
    func subjects() {
        #expect(Self.message(["orders"]).subject == "[Critical] orders: it is broken")
        #expect(Self.message(["orders", "orders"]).subject == "[Critical] orders: it is broken, and 1 more")
        #expect(Self.message(["a", "b"]).subject == "[Critical] 2 clusters: a, b")
        #expect(
            Self.message((1...9).map { "c\($0)" }).subject == "[Critical] 9 clusters: c1, c2, c3, c4, c5 and 4 more")
        #expect(Self.message(["orders"], ended: true).subject == "[Resolved] orders: QuorumLost (it is broken)")
    }

    @Test("The form of Alertmanager")
    func alerts() throws {
        let firing = try #require(Self.message(["orders"]).alerts.array?.first)
        #expect(
            firing["labels"] == [
                "alertname": "QuorumLost", "cluster": "orders", "namespace": "default", "severity": "critical",
            ])
        #expect(firing["startsAt"]?.string == Self.now.description)
        let webhook = Self.message(["orders"], ended: true).webhook
        #expect(webhook["status"] == "resolved" && webhook["version"] == "4")
        let ended = webhook["alerts"]?.array?.first
        #expect(ended?["endsAt"]?.string == (Self.now + .seconds(60)).description)
        #expect(ended?[path: "annotations", "summary"] == "QuorumLost (it is broken) has ended")
        #expect(Self.message([]).webhook["alerts"] == [])
    }

    @Test("The end of a problem names its machine")
    func machine() {
        var message = Self.message([""], ended: true)
        (message.items[0].alert.code, message.items[0].alert.object) = (.hostSilent, "b")
        #expect(message.subject == "[Resolved] the controller: HostSilent b (it is broken)")
        #expect(message.text.hasPrefix("Resolved: the controller: HostSilent b (it is broken), from "))
        #expect(
            message.alerts.array?.first?["labels"] == ["alertname": "HostSilent", "host": "b", "severity": "critical"])
    }

    @Test("A problem that becomes worse ends the alert with its former severity, which has other labels")
    func escalation() throws {
        var message = Self.message(["orders"])
        message.items[0].alert.formerSeverity = .warning
        for alerts in [message.alerts, message.webhook["alerts"]] {
            let alerts = try #require(alerts?.array)
            #expect(alerts.map { $0[path: "labels", "severity"]?.string } == ["critical", "warning"])
            #expect(alerts[1]["endsAt"]?.string == Self.now.description)
        }
        #expect(message.webhook["alerts"]?.array?.map { $0["status"] } == ["firing", "resolved"])
    }

    @Test("Text of users stays text in an e-mail")
    func mail() async throws {
        let sink = try MailSink()
        defer { sink.stop() }
        var receiver = EmailReceiver()
        (receiver.from, receiver.to) = ("etcd@example.com", ["ops@example.com", "boss@example.com"])
        let hostile = "größer\r\nBcc: x@example.com\r\n.\r\nQUIT"
        let mail = Self.message(["orders"], text: hostile).mail(for: receiver)
        let server = MailServer(url: sink.url, allowsPlainText: true)
        try await BlockingTask.run { try mail.send(to: server, timeout: .seconds(60)) }
        let header = sink.lines.prefix { !$0.isEmpty }.joined(separator: "\n")
        #expect(!header.contains("Bcc"), "\(header)")
        #expect(header.contains("Subject: =?utf-8?B?"))
        #expect(header.contains("Date: Sat, 21 Nov 2026 "), "\(header)")
        #expect(sink.lines.contains { $0.contains("gr=C3=B6=C3=9Fer") })
        #expect(sink.lines.allSatisfy { $0.utf8.count <= 998 && $0.allSatisfy(\.isASCII) })
        #expect(sink.lines.count { $0 == "." } == 1)
        #expect(mail.recipients == receiver.to)
    }
}
