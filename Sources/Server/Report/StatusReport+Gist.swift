import Model

extension StatusReport {
    /// The parts of the report that matter to a reader, without ages, revisions and sizes, which change all the time.
    ///
    /// Two reports with the same gist need not be shown twice.
    public var gist: [String] {
        var lines = ["\(summary.serving)/\(summary.members)"]
        lines += findings.map { "\($0.severity.rawValue) \($0.code.rawValue) \($0.members)" }
        if let selfBackup { lines.append(selfBackup.state.rawValue) }
        lines += clusters.flatMap(\.gist)
        lines += migrations.map { "\($0.name) \($0.state.rawValue) \($0.phase.rawValue) \($0.verdict?.rawValue ?? "")" }
        return lines
    }
}

extension ClusterReport {
    /// The parts of the report that matter to a reader, without ages, revisions and sizes.
    public var gist: [String] {
        var lines = [
            "\(displayName) \(state.rawValue) \(phase.rawValue) \(version) \(leader) \(paused)"
        ]
        lines += members.map { member in
            "\(member.status.name) \(member.status.role.rawValue) \(member.status.phase.rawValue)"
        }
        lines += inspections.map { "\($0.name) \($0.verdict.rawValue)" }
        lines.append("\(backup.name) \(backup.isOverdue) \(backup.running)")
        if let drill { lines.append("\(drill.verdict?.rawValue ?? "") \(drill.running)") }
        lines += findings.map {
            "\($0.severity.rawValue) \($0.finding.code.rawValue) \($0.finding.members) \($0.isAccepted)"
        }
        return lines
    }

    /// The report without ages, which follow from its times; equal for a cluster of which nothing is new.
    public var withoutAges: ClusterReport {
        var report = self
        for index in report.inspections.indices { report.inspections[index].age = nil }
        report.backup.age = nil
        report.drill?.age = nil
        return report
    }

    /// The report without its members, inspections and revision, for lists of many clusters.
    public var brief: ClusterReport {
        var report = self
        // It changes all the time, and lists do not show it.
        (report.revision, report.loss.revisions) = (nil, nil)
        (report.members, report.inspections) = ([], [])
        return report
    }
}
