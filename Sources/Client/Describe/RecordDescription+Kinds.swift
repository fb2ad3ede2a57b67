import Model
import Report

extension RecordDescription {
    /// Describes a cluster: the same facts as in the report, its trial restores, its last operation and last errors.
    func cluster(_ cluster: EtcdCluster) -> [String] {
        let own = { (metadata: ObjectMeta, reference: LocalReference) in
            metadata.namespace == cluster.metadata.namespace && reference.name == cluster.metadata.name
        }
        let report = ReportBuilder(at: now).report(
            [cluster], inspections: inspections.filter { own($0.metadata, $0.spec.clusterRef) },
            backups: backups.filter { own($0.metadata, $0.spec.clusterRef) }
        ).clusters[0]
        let status = cluster.status
        var rows: [(String, String)] = [
            ("State", paint(report.state.style, report.state.rawValue)),
            ("Phase", report.phase.rawValue + (report.message.isEmpty ? "" : ": \(report.message)")),
            ("Provider", report.provider.rawValue + (report.paused ? ", paused" : "")),
        ]
        let optional: [(String, String?)] = [
            ("Successor", report.successor),
            ("Version", status.version), ("Leader", status.leader), ("Revision", status.revision.map { String($0) }),
            ("Cluster ID", status.clusterID), ("Incarnation", status.incarnation),
            ("Alarms", status.alarms.map { "\($0.type) \($0.member)" }.joined(separator: ", ")),
            ("Operation", status.operation.map(text(of:))), ("Maintenance", status.maintenance.flatMap(text(of:))),
            ("Waiting", status.disruption?.message),
            ("Limits", status.conditions[.resourcesEnforced].map(text(of:))),
            ("Out of memory", status.memoryKills.map(text(of:))),
            ("Storage", status.conditions[.storageApplied].map(text(of:))),
            ("Held", held(by: inspections.filter { own($0.metadata, $0.spec.clusterRef) }, of: cluster)),
            ("Observed", status.observedTime.map { moment($0) }),
        ]
        rows += optional.compactMap { name, value in value.flatMap { $0.isEmpty ? nil : (name, $0) } }
        let text = ClusterText(paint: paint, now: now)
        let checkup = inspections.first {
            own($0.metadata, $0.spec.clusterRef) && !$0.spec.suspend && !$0.status.connections.isEmpty
        }
        let members =
            section(
                "Members",
                text.members(report) + memberNotes(status.members + status.learners))
            + (checkup.map { connections($0.status) } ?? [])
        return facts(rows) + members
            + (trends.map { TrendText(trends: $0, now: now, paint: paint) }.map { section($0.title, $0.lines) } ?? [])
            + section("Inspections and backups", text.facts(report))
            + section("Trial restores", trialRestores(status.drill?.history ?? []))
            + section("Autopilot", AutopilotText(cluster: cluster, paint: paint).lines)
            + [""] + text.findings(report.findings) + operations(status)
    }

    /// How long the controller has held each member since its start, as the last comparison has recorded it.
    private func held(by inspections: [EtcdInspection], of cluster: EtcdCluster) -> String? {
        let status: EtcdInspectionStatus? = inspections.first { $0.spec.type == .consistency }?.status
        let times: [String] = (status?.evidence ?? []).compactMap { member in
            guard let total = member.figures[HeldTime.totalFigure], let longest = member.figures[HeldTime.longestFigure]
            else { return nil }
            return "\(member.member) \(total) (longest \(longest))"
        }
        guard !times.isEmpty, let time = status?.lastRunTime else { return nil }
        return "\(times.joined(separator: ", ")) until \(age(time)) ago; limit \(HoldRule(of: cluster).limit.goText)"
    }

    private func connections(_ status: EtcdInspectionStatus) -> [String] {
        guard !status.connections.isEmpty, let time = status.lastRunTime else { return [] }
        return section("Connections \(age(time)) ago", ConnectionText(members: status.connections, paint: paint).lines)
    }

    private func text(of operation: ClusterOperation) -> String {
        let time = (operation.completionTime ?? operation.startTime).map { ", \(age($0)) ago" } ?? ""
        return "\(operation.type.rawValue) \(operation.state.rawValue)\(time): \(operation.message)"
    }

    private func text(of condition: Condition) -> String {
        condition.status == .true ? condition.message : "\(condition.reason): \(condition.message)"
    }

    private func text(of kills: MemoryKills) -> String {
        let cause = kills.limit.map { "at its limit of \($0)" } ?? "because its machine ran out of memory"
        let time = kills.time.map { " \(age($0)) ago" } ?? ""
        return
            "\(kills.count) \(kills.count == 1 ? "kill" : "kills"); the kernel last killed \(kills.member)\(time), \(cause)"
    }

    private func text(of maintenance: ClusterMaintenanceStatus) -> String? {
        guard let start = maintenance.startTime else { return nil }
        guard let end = maintenance.completionTime else { return "running for \(age(start)): \(maintenance.message)" }
        return "\(maintenance.stopReason.isEmpty ? "ended" : "stopped") \(age(end)) ago: \(maintenance.message)"
    }

    private func memberNotes(_ members: [MemberStatus]) -> [String] {
        members.compactMap { member in
            var notes: [String] = []
            if !member.endpoint.isEmpty { notes.append(member.endpoint) }
            if !member.id.isEmpty { notes.append("ID \(member.id)") }
            if let pid = member.pid { notes.append("process \(pid)") }
            if let time = member.defragmentationTime { notes.append("defragmented \(age(time)) ago") }
            if let time = member.lag?.syncedTime { notes.append("has every write up to \(age(time)) ago") }
            if member.restarts > 0 { notes.append("restarts: \(member.restarts)") }
            if !member.message.isEmpty { notes.append(member.message) }
            return notes.isEmpty ? nil : "\(member.name): \(notes.joined(separator: ", "))"
        }
    }

    private func trialRestores(_ history: [DrillResult]) -> [String] {
        guard !history.isEmpty else { return [] }
        var table = TextTable(["FINISHED", "VERDICT", "BACKUP", "RECOVERY TIME", "MESSAGE"])
        for result in history {
            table.add([
                .init(result.completionTime.map { "\(age($0)) ago" } ?? "-"),
                .init(result.verdict.rawValue, result.verdict.style), .init(result.backup),
                .init(result.recoveryTime?.readableText ?? "-"), .init(result.message),
            ])
        }
        return table.lines(paint)
    }

    private func operations(_ status: EtcdClusterStatus) -> [String] {
        var lines: [String] = []
        if let operation = status.lastOperation {
            let time = operation.lastUpdateTime.map { ", \(age($0)) ago" } ?? ""
            lines += section(
                "Last operation", ["\(operation.type) \(operation.state)\(time): \(operation.description)"])
        }
        return lines
            + section(
                "Last errors",
                status.lastErrors.map { error in
                    "\(error.observedAt.map { "\(age($0)) ago" } ?? "-"): \(error.code): \(error.description)"
                })
    }

    /// Describes an inspection: its verdict, findings, the evidence of each member, what a checkup found out about the
    /// data, and earlier verdicts.
    func inspection(_ inspection: EtcdInspection) -> [String] {
        let status = inspection.status
        var rows = [
            ("Cluster", inspection.spec.clusterRef.name), ("Type", inspection.spec.type.rawValue),
            (
                "Verdict",
                paint(status.verdict.style, status.verdict.rawValue)
                    + (status.message.isEmpty ? "" : ": \(status.message)")
            ),
        ]
        if let time = status.lastRunTime {
            rows.append(("Last run", moment(time) + (status.lastDuration.map { ", took \($0.readableText)" } ?? "")))
        } else {
            rows.append(("Last run", "never"))
        }
        if let next = status.nextRunTime { rows.append(("Next run", moment(next))) }
        let text = ClusterText(paint: paint, now: now)
        var lines = facts(rows) + [""] + text.findings(status.findings.map { ReportedFinding($0) })
        var evidence = TextTable(["MEMBER", "VERDICT", "FIGURES", "MESSAGE"])
        for member in status.evidence {
            let figures = member.figures.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }
            evidence.add([
                .init(member.member), .init(member.verdict.rawValue, member.verdict.style),
                .init(figures.joined(separator: ", ")), .init(member.message),
            ])
        }
        if !status.evidence.isEmpty { lines += section("Evidence", evidence.lines(paint)) }
        lines += section("Checks", CheckedInspection.table(status.checks, paint))
        lines += connections(status)
        if let keyspace = status.keyspace {
            lines += section("Keyspace", KeyspaceText(report: keyspace, paint: paint).lines)
        }
        if let writes = status.writes {
            lines += section("Most written", WriteText(report: writes, paint: paint).lines)
        }
        if !timeline.isEmpty { lines += section("History", PeriodText(paint: paint).timeline(timeline)) }
        var history = TextTable(["SINCE", "UNTIL", "RUNS", "VERDICT", "MESSAGE"], rightAligned: [2])
        for entry in status.history {
            history.add([
                .init(entry.since.description), .init(entry.until.description), .init(String(entry.runs)),
                .init(entry.verdict.rawValue, entry.verdict.style), .init(entry.message),
            ])
        }
        if !status.history.isEmpty { lines += section("Runs", history.lines(paint)) }
        return lines
    }

    /// Describes a backup: its phase, the times of its last checks, and its figures.
    func backup(_ backup: EtcdBackup) -> [String] {
        let status = backup.status
        let style: Paint.Style =
            switch status.phase {
            case .succeeded: .green
            case .failed, .lost: .red
            case .pending, .running: .yellow
            }
        let rows: [(String, String?)] = [
            (
                "Phase",
                paint(style, status.phase.rawValue) + (status.message.isEmpty ? "" : ": \(status.message)")
            ),
            ("Started", status.startTime.map { moment($0) }), ("Finished", status.completionTime.map { moment($0) }),
            ("Last checked", status.checkedTime.map { moment($0) }),
            ("Verified", status.verifiedTime.map { moment($0) }),
            ("Compacted to", status.compactRevision.map { "revision \($0)" }), ("Cluster ID", status.clusterID),
            ("Incarnation", status.incarnation),
        ]
        return facts(rows.compactMap { name, value in value.flatMap { $0.isEmpty ? nil : (name, $0) } })
            + section("Figures", BackupFigures(backup).lines(paint))
    }

    /// Describes a secret: the names and sizes of its values.
    ///
    /// The values are never shown.
    func secret(_ secret: Secret) -> [String] {
        let sizes = secret.data.sorted { $0.key < $1.key }.map { key, text in
            "\(key): \((Base64.decode(text)?.count ?? 0).counted("byte"))"
        }
        return facts([("Type", secret.type)]) + section("Data", sizes)
    }
}
