@testable import Client
import Model
import Report
import Testing

struct ReportBuilderTests {
    private typealias F = ReportFixtures

    private func only(
        _ change: (inout EtcdCluster) -> Void = { _ in }, _ inspections: [EtcdInspection]? = nil,
        _ backups: [EtcdBackup] = []
    ) -> ClusterReport {
        F.report([F.cluster("orders", change)], inspections, backups).clusters[0]
    }

    private func codes(_ report: ClusterReport) -> [String] { report.findings.map(\.finding.code.rawValue) }

    @Test("A cluster whose members and inspections were healthy recently is OK")
    func ok() {
        let report = only()
        #expect(report.state == .ok)
        #expect(report.findings.isEmpty)
        #expect(report.members.map(\.lag) == [0, 1, 2])
        // The status keeps the last figures of a member that does not answer; its present lag is unknown.
        let gone = F.report([F.cluster { $0.status.members[1].phase = .starting }])
        #expect(gone.clusters[0].members.map(\.lag) == [0, nil, 2])
        #expect(report.backup.age == .seconds(300))
        #expect(report.inspections.map(\.verdict) == [.healthy, .consistent])
    }

    @Test(
        "A verdict older than three intervals is Unknown, even if it was Healthy", arguments: [30, 31, 3600] as [Int64])
    func staleVerdict(age: Int64) {
        let health = F.inspection(.health) { $0.status.lastRunTime = F.ago(age) }
        let report = only({ _ in }, [health, F.inspection(.consistency)])
        let isStale = age > 30
        #expect(report.inspections[0].verdict == (isStale ? .unknown : .healthy))
        #expect(report.inspections[0].lastVerdict == .healthy)
        #expect(report.inspections[0].isStale == isStale)
        #expect(report.state == (isStale ? .unknown : .ok))
        #expect(codes(report) == (isStale ? ["InspectionStale"] : []))
    }

    @Test(
        "An inspection of members that do not answer runs less often, which is no problem",
        arguments: [90, 91] as [Int64])
    func silentMembers(age: Int64) {
        let health = F.inspection(.health) { inspection in
            inspection.status.verdict = .quorumLost
            inspection.status.lastRunTime = F.ago(age)
            inspection.status.nextRunTime = F.ago(age - 30)
        }
        let report = only({ _ in }, [health, F.inspection(.consistency)])
        #expect(report.inspections[0].verdict == (age > 90 ? .unknown : .quorumLost))
        #expect(codes(report) == (age > 90 ? ["InspectionStale"] : []))
    }

    @Test("Members that were not observed recently do not count as serving", arguments: [45, 46] as [Int64])
    func staleStatus(age: Int64) {
        let report = F.report([F.cluster { $0.status.observedTime = F.ago(age) }])
        let isStale = age > 45
        #expect(report.clusters[0].phase == (isStale ? .unknown : .running))
        #expect(report.clusters[0].state == (isStale ? .unknown : .ok))
        #expect(report.summary.serving == (isStale ? 0 : 3))
        #expect(codes(report.clusters[0]) == (isStale ? ["StatusStale"] : []))
    }

    @Test("While the controller is behind, old results are Unknown, and only its own finding counts")
    func controllerBehind() {
        let report = ReportBuilder(at: F.now).report(
            [F.cluster { $0.status.observedTime = F.ago(100) }], inspections: [], backups: [],
            findings: [Finding(.controllerBehind, .warning, "behind", remedy: "Wait.")])
        #expect(report.clusters[0].state == .unknown)
        #expect(report.clusters[0].findings.map(\.cause) == [.controllerBehind])
        #expect(report.summary.warningFindings == 1)
    }

    @Test("A member that ended and was restarted is news for ten minutes, and no problem")
    func restarted() {
        func report(_ ages: [(member: Int, age: Int64)]) -> ClusterReport {
            only { cluster in
                cluster.status.members[1].restarts = 2
                cluster.status.lastErrors = ages.map { member, age in
                    RecordedError(exitOf: "orders-\(member)", "etcd ended", at: F.ago(age))
                }
            }
        }
        let report = report([(1, 5), (1, 60), (0, 30), (2, 601), (9, 5)])
        #expect(codes(report) == ["MemberRestarted", "MemberRestarted"] && report.state == .ok)
        #expect(report.findings.map(\.finding.members) == [["orders-1"], ["orders-0"]])
        let endings = report.findings.map { $0.finding.message.split(separator: " and was ").last }
        #expect(endings == ["restarted", "replaced by a new member"])
    }

    @Test("A member that was removed for its replacement is not called restarted")
    func removedForReplacement() {
        let report: ClusterReport = only { cluster in
            cluster.status.members[1].phase = .failed
            cluster.status.members[1].restarts = 1
            cluster.status.lastErrors = [RecordedError(exitOf: "orders-1", "etcd ended", at: F.ago(5))]
        }
        #expect(!codes(report).contains("MemberRestarted"))
    }

    @Test("Backups that not all controllers have promise no restore to any point in time")
    func unsharedBackups() {
        var (status, log) = (ClusterBackupStatus(), ChangeLogStatus())
        (log.revision, log.sinceTime) = (7, F.now - .seconds(60))
        (status.log, status.lastSuccessTime, status.recoverableTo) = (log, log.sinceTime, F.now)
        #expect(only({ $0.status.backup = status }).backup.isLogged)
        status.notSharedWith = ["two"]
        let report = only({ $0.status.backup = status })
        #expect(codes(report) == ["BackupStorageNotShared"] && report.state == .attention)
        #expect(!report.backup.isLogged && report.backup.recoverableTo == status.lastSuccessTime)
    }

    @Test("A paused cluster is a finding, with the members that stay down")
    func paused() {
        let paused = only({ cluster in
            cluster.spec.paused = true
            for index in 0..<3 { cluster.status.members[index].pid = Int64(100 + index) }
        })
        #expect(codes(paused) == ["Paused"] && paused.state == .ok)
        let down = only({ cluster in
            cluster.spec.paused = true
            cluster.status.members[1].phase = .failed
        })
        #expect(codes(down) == ["MembersDownWhilePaused"] && down.state == .attention)
        #expect(down.findings[0].finding.members == ["orders-1"])
    }

    @Test(
        "A remedy is a command with the cluster's real name, and its namespace where that is not default",
        arguments: [("default", ""), ("team-a", " -n team-a")])
    func remedies(namespace: String, option: String) {
        let cluster = F.cluster("orders") {
            $0.metadata.namespace = namespace
            $0.status.phase = .degraded
        }
        let remedies = F.report([cluster]).clusters[0].findings.map(\.finding.remedy)
        #expect(remedies.contains { $0.contains("`lodestone describe ec orders\(option)`") }, "\(remedies)")
    }

    @Test("Findings that belong to no cluster count in the summary")
    func fleetFindings() {
        let orphans = Finding("OrphanMembers", .critical, "no record claims them", remedy: "restore the store")
        let report = ReportBuilder(at: F.now).report([], inspections: [], backups: [], findings: [orphans])
        #expect(report.summary.criticalFindings == 1)
        #expect(report.hasFindings(from: .critical))
        let text = ReportText(paint: Paint(isEnabled: false)).lines(report).joined(separator: "\n")
        #expect(text.contains("CRITICAL  OrphanMembers: no record claims them"), "\(text)")
    }

    @Test("A cluster is Unknown until all its inspections have run")
    func missingInspection() {
        let missing = only({ _ in }, [F.inspection(.health)])
        #expect(missing.state == .unknown)
        #expect(missing.inspections.map(\.message) == ["3 of 3 members serve", "has not run yet"])
        let never = only({ _ in }, [F.inspection(.health), F.inspection(.consistency) { $0.status.lastRunTime = nil }])
        #expect(never.state == .unknown)
        let off = only({ $0.spec.inspections.consistency.enabled = false }, [F.inspection(.health)])
        #expect(off.state == .ok)
    }

    @Test("A suspended inspection is Unknown, without a finding")
    func suspended() {
        let health = F.inspection(.health) {
            $0.spec.suspend = true
            $0.status.lastRunTime = F.ago(600)
        }
        let report = only({ _ in }, [health, F.inspection(.consistency)])
        #expect(report.state == .unknown)
        #expect(report.findings.isEmpty)
        #expect(report.inspections[0].message == "suspended; last verdict Healthy: 3 of 3 members serve")
    }

    @Test(
        "The state is the worst of the phase and the verdicts",
        arguments: [
            (ClusterPhase.running, Verdict.healthy, ReportState.ok), (.running, .degraded, .attention),
            (.running, .lagging, .attention), (.running, .quorumLost, .critical), (.running, .diverged, .critical),
            (.running, .unknown, .unknown), (.degraded, .healthy, .attention), (.quorumLost, .healthy, .critical),
            (.failed, .healthy, .critical), (.unknown, .healthy, .unknown), (.creating, .healthy, .attention),
            (.creating, .unknown, .attention), (.creating, .diverged, .critical),
            (.pending, .healthy, .attention), (.deleting, .healthy, .attention), (.degraded, .unknown, .unknown),
            (.failed, .unknown, .critical),
        ])
    func states(phase: ClusterPhase, verdict: Verdict, state: ReportState) {
        let health = F.inspection(.health) { $0.status.verdict = verdict }
        #expect(only({ $0.status.phase = phase }, [health, F.inspection(.consistency)]).state == state)
    }

    @Test(
        "A restore that was given up has failed since its end, and only a former destination is to be deleted",
        arguments: [
            (RestorePhase.failed, "MigrationOver", 30), (.failed, "KeyMissing", 30), (.fetching, "RestoreDelayed", 900),
        ])
    func givenUp(phase: RestorePhase, reason: String, seconds: Int64) throws {
        let report = only {
            var restore = ClusterRestoreStatus()
            (restore.phase, restore.completionTime) = (phase, phase == .failed ? F.ago(30) : nil)
            ($0.status.restore, $0.status.phase, $0.status.conditions) = (restore, .failed, [])
            $0.status.conditions.set(
                Condition(.ready, .false, reason: reason, message: "x"), at: F.ago(900), generation: 1)
        }
        let finding = try #require(report.findings.first { $0.finding.code == .clusterFailed }).finding
        #expect(finding.since == F.ago(seconds))
        let deletes = finding.remedySteps.description.contains("`lodestone delete ec orders --unprotect`")
        #expect(deletes == (reason == "MigrationOver"))
    }

    @Test("Findings are listed most severe first, with the inspection that found them")
    func findings() {
        let health = F.inspection(.health) {
            $0.status.findings = [Finding("SlowProbe", .warning, members: ["orders-1"], "slow", remedy: "look")]
        }
        let consistency = F.inspection(.consistency) {
            $0.status.verdict = .diverged
            $0.status.findings = [
                Finding("MemberDiverged", .critical, members: ["orders-2"], "other", remedy: "replace")
            ]
        }
        let report = only({ _ in }, [health, consistency])
        #expect(report.state == .critical)
        #expect(codes(report) == ["MemberDiverged", "SlowProbe"])
        #expect(report.findings.map(\.inspection) == ["orders-consistency", "orders-health"])
    }

    @Test("Findings that another one explains name their cause and follow it")
    func symptoms() {
        let health = F.inspection(.health) {
            $0.status.verdict = .quorumLost
            $0.status.findings = [
                Finding(.memberUnreachable, .critical, members: ["orders-0"], "no connection", remedy: "start it"),
                Finding(.quorumLost, .critical, "0 of 3 voting members serve", remedy: "start them"),
            ]
        }
        let lost = only(
            {
                $0.status.phase = .quorumLost
                $0.status.conditions = []
                $0.status.backup?.nextTime = F.ago(1900)
            }, [health])
        #expect(codes(lost) == ["ClusterQuorumLost", "MemberUnreachable", "QuorumLost", "BackupOverdue"])
        #expect(lost.findings.map(\.cause) == [nil] + Array(repeating: .clusterQuorumLost, count: 3))
        #expect(lost.findings[0].finding.message.hasPrefix("no quorum: 2 of 3 members answer"))
    }

    @Test("A slow disk explains slow probes")
    func slowDisk() {
        let health = F.inspection(.health) {
            $0.status.findings = [Finding(.slowProbe, .warning, members: ["orders-1"], "2 s", remedy: "look")]
        }
        let checkup = F.inspection(.checkup) {
            $0.status.findings = [Finding("LogDiskSlow", .warning, members: ["orders-1"], "slow", remedy: "check")]
        }
        let report = only({ _ in }, [health, F.inspection(.consistency), checkup])
        #expect(codes(report) == ["LogDiskSlow", "SlowProbe"])
        #expect(report.findings.map(\.cause?.rawValue) == [nil, "LogDiskSlow"])
    }

    @Test("The phase of a cluster does not repeat its most severe problem")
    func repeatedMessage() {
        let message = "orders-0 raised the alarm NOSPACE"
        let health = F.inspection(.health) {
            $0.status.findings = [Finding(.alarmNoSpace, .critical, members: ["orders-0"], message, remedy: "compact")]
        }
        let full = only(
            {
                $0.status.phase = .degraded
                $0.status.conditions = [Condition(.ready, .false, reason: "Degraded", message: message)]
            }, [health])
        #expect(full.findings.map(\.cause) == [nil, .alarmNoSpace])
    }

    @Test("Overdue, failed and doubtful backups are findings")
    func backups() {
        #expect(only({ $0.status.backup?.nextTime = F.ago(1700) }).backup.isOverdue == false)
        let late = only { $0.status.backup?.nextTime = F.ago(1900) }
        #expect(late.state == .attention && codes(late) == ["BackupOverdue"])
        let never = only { $0.status.backup = nil }
        #expect(codes(never) == ["BackupOverdue"])
        #expect(never.findings[0].finding.message == "the scheduled backup is overdue; no good backup exists yet")
        let young = only {
            $0.status.backup = nil
            $0.metadata.creationTimestamp = F.ago(60)
        }
        #expect(young.state == .ok && !young.backup.isOverdue)
        // The destination of a migration does not serve yet, so it misses no backup.
        let destination = only {
            $0.status.backup = nil
            $0.status.phase = .restoring
        }
        #expect(codes(destination).isEmpty && !destination.backup.isOverdue)
        let failing = only {
            $0.status.backup?.failures = 2
            $0.status.backup?.lastError = "no space left on device"
        }
        #expect(failing.findings.map(\.finding.message) == ["the last 2 backups failed: no space left on device"])
        let failed = only({ _ in }, nil, [F.backup("b", finished: 10, .failed)])
        #expect(codes(failed) == ["BackupFailed"] && failed.findings.first?.finding.since == F.ago(10))
        let repeated = only({ _ in }, nil, [F.backup("b", finished: 20, .failed), F.backup("c", finished: 10)])
        #expect(repeated.findings.isEmpty && repeated.backup.name == "c")
        var doubtful = F.backup("c", finished: 10)
        doubtful.status.conditions.set(
            Condition(.consistent, .false, reason: "MembersDiffered", message: "taken from m1 while they differed"),
            at: F.now, generation: 1)
        let doubt = only({ _ in }, nil, [F.backup("b", finished: 20), doubtful])
        #expect(codes(doubt) == ["BackupInDoubt"])
        #expect(
            doubt.findings[0].finding.message == "the newest backup c may hold wrong data: taken from m1 while they "
                + "differed; the newest backup without doubt is b")
        #expect(doubt.findings[0].finding.remedy.hasSuffix("Then run `lodestone backup orders`."))
        var locked = F.backup("c", finished: 10)
        locked.status.conditions = [
            Condition(.stored, .unknown, reason: "KeyMissing", message: "it needs the key \"k\"")
        ]
        let unreadable = only({ _ in }, nil, [F.backup("b", finished: 20), locked])
        #expect(unreadable.state == .critical && codes(unreadable) == ["BackupKeyMissing"])
        let suspended = only {
            $0.spec.backup?.suspend = true
            $0.status.backup?.nextTime = F.ago(9000)
            $0.status.backup?.recoverableTo = F.ago(301)
        }
        #expect(suspended.state == .ok && !suspended.backup.isScheduled)
    }

    @Test("The newest good backup is shown, from the cluster's status or from the backup records")
    func newestBackup() {
        let report = only(
            { _ in }, nil,
            [
                F.backup("old", finished: 900), F.backup("new", finished: 100),
                F.backup("other", finished: 1, of: "invoices"),
            ])
        #expect(report.backup.name == "new")
        #expect(report.backup.age == .seconds(100))
        #expect(report.backup.revision == 10200)
        let running = only({ _ in }, nil, [F.backup("now", finished: 0, .running)])
        #expect(running.backup.running == "now" && running.backup.name == "orders-20270115-074500")
    }

    @Test("The summary counts all clusters, the list is sorted by severity, and namespaces are kept apart")
    func fleet() {
        var elsewhere = F.cluster("orders")
        elsewhere.metadata.namespace = "team-a"
        let lost = F.cluster("lost") {
            $0.status.phase = .quorumLost
            $0.status.readyMembers = 1
        }
        let report = F.report(
            [F.cluster("orders"), elsewhere, lost],
            ["orders", "lost"].flatMap { [F.inspection(.health, of: $0), F.inspection(.consistency, of: $0)] })
        #expect(
            report.clusters.map { "\($0.namespace)/\($0.name)" } == ["default/lost", "team-a/orders", "default/orders"])
        #expect(report.clusters.map(\.state) == [.critical, .unknown, .ok])
        let summary = report.summary
        #expect((summary.clusters, summary.critical, summary.unknown, summary.attention, summary.ok) == (3, 1, 1, 0, 1))
        #expect((summary.members, summary.serving, summary.criticalFindings) == (9, 7, 1))
    }

    @Test(
        "States and findings reach a threshold; Unknown counts as a warning",
        arguments: [
            (ClusterPhase.running, false, false), (.degraded, true, false), (.unknown, true, false),
            (.failed, true, true),
        ])
    func thresholds(phase: ClusterPhase, warning: Bool, critical: Bool) {
        let report = F.report([F.cluster { $0.status.phase = phase }])
        #expect(report.hasFindings(from: .warning) == warning)
        #expect(report.hasFindings(from: .critical) == critical)
    }

    @Test("The report decoded from its JSON is the same report")
    func json() throws {
        let consistency = F.inspection(.consistency) {
            $0.status.findings = [Finding("X", .warning, members: ["a"], "m", remedy: "r")]
        }
        let report = F.report([F.cluster()], [F.inspection(.health), consistency], [F.backup("b", finished: 1)])
        var decoding = Decoding()
        let decoded = StatusReport.decode(try Value(json: report.encoded.prettyJSON), &decoding)
        #expect(decoding.problems.isEmpty)
        #expect(decoded?.encoded == report.encoded)
        #expect(report.encoded[path: "summary", "ok"] == 0)
        #expect(report.encoded["clusters"]?.array?.first?["state"] == "Attention")
    }
}
