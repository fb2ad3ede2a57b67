import Inspectors
public import Model

/// Builds the report of a fleet: a pure function of its records and the time.
///
/// Stale evidence is reported as `Unknown`: the verdict of an overdue inspection, and the phase of a cluster whose
/// members were not observed recently.
public struct ReportBuilder: Sendable {
    private struct Name: Hashable {
        let namespace: String
        let name: String
    }

    let now: Timestamp

    /// Creates a builder for a report at a given time.
    public init(at now: Timestamp) {
        self.now = now
    }

    /// Builds the report of clusters with their inspections, backups and migrations.
    ///
    /// Inspections and backups of clusters that are not in `clusters` are left out. `findings` are those about the
    /// controller and its machine, which belong to no record.
    public func report(
        _ clusters: [EtcdCluster], inspections: [EtcdInspection], backups: [EtcdBackup],
        migrations: [EtcdMigration] = [], gateways: [EtcdGateway] = [], rollouts: [EtcdRollout] = [],
        findings: [Finding] = []
    ) -> StatusReport {
        func key(_ metadata: ObjectMeta, _ name: String) -> Name { Name(namespace: metadata.namespace, name: name) }
        let inspections = Dictionary(grouping: inspections) { key($0.metadata, $0.spec.clusterRef.name) }
        let backups = Dictionary(grouping: backups) { key($0.metadata, $0.spec.clusterRef.name) }
        let gateways = Dictionary(grouping: gateways) { key($0.metadata, $0.clusterName) }
        // A way back is a part of its migration.
        let moves: [EtcdMigration] = migrations.filter { $0.spec.reverses == nil }
        let held = FleetRolloutFindings.byCluster(rollouts, at: now)
        var report = StatusReport()
        report.time = now.wholeSeconds
        let isBehind: Bool = findings.contains { $0.code == .controllerBehind }
        let reports: [ClusterReport] = clusters.map { cluster in
            let name: Name = key(cluster.metadata, cluster.metadata.name)
            var plain = self.report(
                cluster, inspections[name] ?? [], backups[name] ?? [], gateways[name] ?? [],
                held.isEmpty ? [] : held["\(name.namespace)/\(name.name)"] ?? [],
                migrations)
            plain = RetiredReport.correct(plain, of: cluster, moves, at: now)
            if isBehind { plain.findings = plain.findings.map(Symptoms.blamingController) }
            if let frozen = plain.findings.firstIndex(where: { $0.finding.code == .frozenByMigration }),
                let remedy = FreezeRemedy.remedy(for: cluster.metadata, among: moves)
            {
                plain.findings[frozen].finding.remedySteps = remedy
            }
            return StandbyReport.correct(plain, of: cluster, moves, at: now)
        }
        // A report is too large to be moved for each comparison.
        let order: [(Int, String, String, Int)] = reports.indices.map {
            (reports[$0].state.rank, reports[$0].namespace, reports[$0].name, $0)
        }
        report.clusters = order.sorted { $0 < $1 }.map { reports[$0.3] }
        let news: [MigrationReport] = moves.map {
            MigrationReport($0, at: now).explained(by: report.clusters, of: $0, at: now)
        }.filter(\.isNews)
        report.migrations = news.sorted { left, right in
            (left.state.rank, left.namespace, left.name) < (right.state.rank, right.namespace, right.name)
        }
        report.findings = findings
        report.summary = FleetSummary(report.clusters, report.migrations, findings)
        return report
    }

    private func report(
        _ cluster: EtcdCluster, _ inspections: [EtcdInspection], _ backups: [EtcdBackup], _ gateways: [EtcdGateway],
        _ ofRollouts: [Finding], _ migrations: [EtcdMigration]
    ) -> ClusterReport {
        var report = ClusterReport()
        let status = cluster.status
        report.namespace = cluster.metadata.namespace
        report.name = cluster.metadata.name
        report.provider = cluster.spec.provider
        report.labels = cluster.metadata.labels
        report.paused = cluster.spec.paused
        report.version = status.version
        report.leader = status.leader
        report.revision = status.revision
        report.dbSize = status.members.compactMap(\.dbSize).max()
        report.quota = inspections.quota(of: cluster)
        report.votingMembers = status.members.count(where: \.isVoter)
        report.readyMembers = status.readyMembers
        report.observedTime = status.observedTime
        report.gateways = gateways.map { GatewaySummary($0, at: now) }
        let judge: ClusterJudge = ClusterJudge(cluster, backups, gateways, migrations, at: now)
        report.backup = BackupReport(of: cluster, backups, judge.backup, at: now)
        report.loss = judge.loss
        if status.retirement?.isAtRest == true {
            report.findings = judge.findingsAtRest.map { ReportedFinding($0) }
            return atRest(report, cluster, backups)
        }
        if status.phase == .hibernated { return atRest(report, cluster, backups) }
        report.isStale = cluster.isStale(at: now)
        report.phase = report.isStale ? .unknown : status.phase
        // The status follows only after the members have stopped.
        if cluster.metadata.deletionTimestamp != nil { report.phase = .deleting }
        report.message = status.conditions[.ready]?.message ?? ""
        let newest = status.members.compactMap(\.raftIndex).max()
        let differences: MemberDifferences = MemberDifferences(of: cluster, inspections, at: now)
        let silence: Timestamp? = report.isStale || status.phase == .unknown ? status.observedTime : nil
        report.members = status.members.map {
            MemberReport($0.unobserved(since: silence), newest: newest).marked(by: differences)
        }
        report.learners = status.learners.map {
            MemberReport(learner: $0.unobserved(since: silence), isCurrent: !cluster.isStale(at: now)).marked(
                by: differences)
        }
        let inspected = inspectionReports(cluster, inspections, judge)
        report.inspections = inspected.map(\.report)
        report.drill = DrillReport(of: cluster, judge.drill)
        let found: [ReportedFinding] = inspected.flatMap(\.findings)
        let all: [ReportedFinding] =
            (judge.findings(besides: found.map(\.finding)) + ofRollouts).map { ReportedFinding($0) }
            + Self.addingProcesses(of: cluster, to: found)
        report.findings = AcceptanceRule(of: cluster, at: now).applied(to: Self.withoutDuplicates(all))
        report.state = Self.state(report, found: found)
        return report
    }

    /// Reports a cluster that serves no clients on purpose: nothing about it is overdue or missing.
    private func atRest(_ base: ClusterReport, _ cluster: EtcdCluster, _ backups: [EtcdBackup]) -> ClusterReport {
        var report = base
        (report.state, report.phase) = (.hibernated, .hibernated)
        report.message = cluster.status.conditions[.ready]?.message ?? ""
        let differences: MemberDifferences = MemberDifferences(of: cluster, [], at: now)
        let last: EtcdBackupStatus? = backups.first { $0.metadata.name == cluster.status.hibernation?.backup }?.status
        func stopped(_ member: MemberStatus) -> MemberStatus {
            member.stopped(after: last).unobserved(since: cluster.status.observedTime)
        }
        report.revision = [base.revision, last?.revision].compactMap(\.self).max()
        report.members = cluster.status.members.map { MemberReport(stopped($0), newest: nil).marked(by: differences) }
        report.learners = cluster.status.learners.map {
            MemberReport(learner: stopped($0), isCurrent: false).marked(by: differences)
        }
        report.backup.isOverdue = false
        return report
    }

    /// Removes duplicates: several inspections can report one problem, each with its own figures.
    private static func withoutDuplicates(_ all: [ReportedFinding]) -> [ReportedFinding] {
        guard all.count > 1 else { return all }
        // The health inspection has newer figures of a database than the checkup.
        let hasNewer = all.contains { $0.finding.code == .quotaNearlyUsed && $0.finding.check.isEmpty }
        let findings = all.filter { !hasNewer || $0.finding.code != .quotaNearlyUsed || $0.finding.check.isEmpty }
        var unique: [ReportedFinding] = []
        for reported in findings {
            func isAlike(_ other: ReportedFinding) -> Bool {
                other.finding.code == reported.finding.code && other.finding.members == reported.finding.members
            }
            // Each inspection that is overdue is a problem of its own.
            if !reported.inspection.isEmpty, reported.finding.code != .inspectionStale {
                let worst = findings.filter { isAlike($0) && !$0.inspection.isEmpty }.max { $0.severity < $1.severity }
                guard worst?.inspection == reported.inspection else { continue }
            }
            if !unique.contains(where: { isAlike($0) && $0.finding.message == reported.finding.message }) {
                unique.append(reported)
            }
        }
        return unique
    }

    /// The overall state: the worst of the phase, the verdicts and the findings.
    ///
    /// An accepted finding does not count, and neither does a verdict that only sums up such findings in `found`.
    private static func state(_ report: ClusterReport, found: [ReportedFinding]) -> ReportState {
        let accepted: [FindingCode: Severity] = report.acceptedCodes
        func isAccepted(_ inspection: InspectionReport) -> Bool {
            guard !accepted.isEmpty, inspection.verdict.severity == .warning else { return false }
            let own: [ReportedFinding] = found.filter { $0.inspection == inspection.name }
            return own.contains { accepted[$0.finding.code] != nil }
                && own.allSatisfy { $0.severity == .info || accepted[$0.finding.code] != nil }
        }
        // A checkup that cannot judge says nothing about the present: the health inspection reports silent members.
        let verdicts = report.inspections.filter { $0.type != .checkup || $0.verdict != .unknown }
            .filter { !isAccepted($0) }.map(\.verdict)
        let severities = report.findings.filter { !$0.isAccepted }.map(\.severity) + verdicts.compactMap(\.severity)
        if severities.contains(.critical) { return .critical }
        // The members of a new cluster cannot be inspected until they have started.
        let isNew = [.pending, .creating, .restoring].contains(report.phase)
        // A member that is known to be down cannot be compared, which leaves nothing unknown about the cluster's state.
        let isMemberDown = report.members.contains { $0.status.phase != .running }
        let isUnknown = report.inspections.contains { inspection in
            let isExplained = inspection.type == .consistency && isMemberDown && !inspection.isStale
            return inspection.verdict == .unknown && inspection.type != .checkup && !isExplained
        }
        if report.phase == .unknown || isUnknown && !isNew { return .unknown }
        let isWhole: Bool = report.phase.isWhole || report.phase == .degraded && accepted[.clusterDegraded] != nil
        if severities.contains(.warning) || !isWhole { return .attention }
        return .ok
    }

    /// The findings with what the controller knows about stopped processes, which says more than a failed connection.
    private static func addingProcesses(of cluster: EtcdCluster, to findings: [ReportedFinding]) -> [ReportedFinding] {
        var all: [ReportedFinding] = findings
        for member in cluster.status.members where [.failed, .backingOff].contains(member.phase) {
            guard !member.message.isEmpty else { continue }
            let message: String = "\(member.name): \(member.message)"
            let own: Int? = all.firstIndex {
                $0.finding.code == .memberUnreachable && $0.finding.members == [member.name]
            }
            if let own, all[own].severity > .info { all[own].finding.message = message }
            // If no member answers, the health inspection has one finding for all of them.
            if own == nil, let whole = findings.first(where: { $0.finding.code == .clusterUnreachable }) {
                var single: ReportedFinding = whole
                (single.finding.code, single.finding.members) = (.memberUnreachable, [member.name])
                single.finding.message = message
                all.append(single)
            }
        }
        return all
    }

    /// Reports existing inspections, and those that the spec enables but that have no record yet.
    private func inspectionReports(
        _ cluster: EtcdCluster, _ inspections: [EtcdInspection], _ judge: ClusterJudge
    ) -> [(report: InspectionReport, findings: [ReportedFinding])] {
        let present = inspections.sorted {
            ($0.spec.type.order, $0.metadata.name) < ($1.spec.type.order, $1.metadata.name)
        }.map { inspectionReport($0, judge) }
        // A missing checkup says nothing about the present.
        let missing = [InspectionType.health, .consistency].filter { type in
            cluster.spec.inspections[type].enabled && !inspections.contains { $0.spec.type == type }
        }.map { type in
            var report = InspectionReport()
            report.type = type
            report.message = "has not run yet"
            return (report: report, findings: [ReportedFinding]())
        }
        return missing.isEmpty ? present : (present + missing).sorted { $0.report.type.order < $1.report.type.order }
    }

    private func inspectionReport(
        _ inspection: EtcdInspection, _ judge: ClusterJudge
    ) -> (report: InspectionReport, findings: [ReportedFinding]) {
        let status = inspection.status
        var report = InspectionReport()
        report.name = inspection.metadata.name
        report.type = inspection.spec.type
        report.interval = inspection.interval
        report.time = status.lastRunTime
        report.lastVerdict = status.verdict
        report.comparison = inspection.lastComparison
        report.message = status.message
        guard let time = status.lastRunTime else {
            report.message = inspection.spec.suspend ? "suspended before its first run" : "has not run yet"
            return (report, [])
        }
        let age = max(.zero, now - time)
        report.age = .seconds(age.components.seconds)
        report.isStale = inspection.isStale(at: now)
        report.verdict = report.isStale ? .unknown : status.verdict
        if report.isStale {
            report.message =
                "\(inspection.spec.suspend ? "suspended" : "stale"); last verdict \(status.verdict.rawValue)"
            if !status.message.isEmpty { report.message += ": \(status.message)" }
        }
        return (report, judge.findings(of: inspection).map { ReportedFinding($0, by: inspection.metadata.name) })
    }
}

extension InspectionType {
    /// The order in which reports show inspections.
    fileprivate var order: Int { Self.allCases.firstIndex(of: self) ?? 0 }
}
