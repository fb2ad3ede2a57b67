import Model
import Report

/// Formats the report as text, with colours on a terminal.
struct ReportText {
    /// The number of lines for clusters that need no attention.
    enum Detail: String, OptionValue, CaseIterable {
        /// All lines for the only cluster, and one line for each of several.
        case auto
        /// All lines for every cluster.
        case full
        /// One line for each cluster.
        case brief
    }

    let paint: Paint
    var detail = Detail.auto
    /// Whether the user selected a part of the fleet, so that an empty report does not mean an empty fleet.
    var isSelection = false

    private static let noClusters = "No clusters are declared. See \"lodestone apply --help\"."
    private static let noMatch = "No cluster matches the selection. See \"lodestone get ec -A\"."

    func lines(_ report: StatusReport) -> [String] { paint.fitting(wholeLines(report)) }

    private func wholeLines(_ report: StatusReport) -> [String] {
        var lines = [paint(.bold, "Lodestone status report") + paint(.dim, "  \(report.time)")]
        lines += summary(of: report)
        if let backup = report.selfBackup { lines.append(line(backup, at: report.time)) }
        if !report.findings.isEmpty {
            let text = ClusterText(paint: paint, now: report.time)
            lines += [""] + text.findings(report.findings.map { ReportedFinding($0) })
        }
        lines += migrations(report.migrations)
        let ofMigrations = report.migrations.compactMap(\.finding).filter { $0.cause == nil }
        if !ofMigrations.isEmpty { lines += ClusterText(paint: paint, now: report.time).findings(ofMigrations) }
        guard !report.clusters.isEmpty else { return lines }
        let isBrief: Bool = detail == .brief || detail == .auto && report.clusters.count > 1
        for cluster in report.clusters where !isBrief || !FleetTable.fits(cluster) {
            lines.append("")
            lines += ClusterText(paint: paint, now: report.time).lines(cluster)
        }
        let brief: [ClusterReport] = isBrief ? report.clusters.filter(FleetTable.fits) : []
        return brief.isEmpty ? lines : lines + [""] + FleetTable(clusters: brief, paint: paint, now: report.time).lines
    }

    private func line(_ backup: SelfBackupReport, at now: Timestamp) -> String {
        let style: Paint.Style =
            switch backup.state {
            case .stored: .green
            case .off, .pending: .dim
            case .failing, .overdue: .yellow
            case .unknown: .magenta
            }
        var parts: [String] = [paint(style, backup.state.rawValue)]
        if backup.state == .off { parts.append("see \"lodestone advise\"") }
        if let time = backup.time { parts.append("the newest is \(max(.zero, now - time).ageText) old") }
        if !backup.location.isEmpty { parts.append("in \(backup.location.inert)") }
        return "The controller's backup: \(parts.joined(separator: ", "))."
    }

    private func migrations(_ migrations: [MigrationReport]) -> [String] {
        guard !migrations.isEmpty else { return [] }
        var table = TextTable(["MIGRATION", "STATE", "FROM", "TO", "PHASE", "BEHIND", "MESSAGE"])
        for migration in migrations {
            table.add([
                .init(migration.name, .bold), .init(migration.state.rawValue, migration.state.style),
                .init(migration.source), .init(migration.destination), .init(migration.phase.rawValue),
                .init(migration.lagRevisions.map { String($0) } ?? "-"), .init(migration.message),
            ])
        }
        return [""] + table.lines(paint)
    }

    private func summary(of report: StatusReport) -> [String] {
        let summary: FleetSummary = report.summary
        let members: [MemberReport] = report.clusters.filter { !$0.isStale }.flatMap(\.members)
        let hidden: Int = members.count { $0.status.isVoter && $0.status.isHidden }
        guard summary.clusters > 0 else { return [isSelection ? Self.noMatch : Self.noClusters] }
        let states: [(Int, ReportState, String)] = [
            (summary.critical, .critical, "critical"), (summary.unknown, .unknown, "unknown"),
            (summary.attention, .attention, summary.attention == 1 ? "needs attention" : "need attention"),
            (summary.ok, .ok, "OK"), (summary.hibernated, .hibernated, "hibernated"),
            (summary.retired, .retired, "retired"),
        ]
        let counts = states.filter { $0.0 > 0 }.map { paint($0.1.style, "\($0.0) \($0.2)") }.joined(separator: ", ")
        let findings: [(Int, Severity, String)] = [
            (summary.criticalFindings, .critical, "critical"),
            (summary.warningFindings, .warning, summary.warningFindings == 1 ? "warning" : "warnings"),
            (summary.infoFindings, .info, "info"),
        ]
        var parts: [String] = findings.filter { $0.0 > 0 }.map { paint($0.1.style, "\($0.0) \($0.2)") }
        if summary.acceptedFindings > 0 { parts.append("\(summary.acceptedFindings) accepted") }
        let found: String = parts.joined(separator: ", ")
        return [
            "\(summary.clusters.counted("cluster")): \(counts). "
                + "\(ServingCount(summary.serving, of: summary.members, hidden: hidden)). "
                + "Findings: \(found.isEmpty ? "none" : found)."
        ]
    }
}

extension ReportState {
    var style: Paint.Style {
        switch self {
        case .critical: .red
        case .unknown: .magenta
        case .attention: .yellow
        case .ok: .green
        case .hibernated, .retired: .dim
        }
    }
}

extension Severity {
    var style: Paint.Style {
        switch self {
        case .critical: .red
        case .warning: .yellow
        case .info: .dim
        }
    }
}

extension Verdict {
    var style: Paint.Style {
        switch self {
        case .unknown: .magenta
        default: severity?.style ?? .green
        }
    }
}

extension DrillVerdict {
    var style: Paint.Style {
        switch self {
        case .passed: .green
        case .failed: .red
        case .unknown: .magenta
        }
    }
}
