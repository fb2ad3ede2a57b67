import Model
import Report

/// Formats one cluster of the report as text.
struct ClusterText {
    let paint: Paint
    let now: Timestamp

    func lines(_ cluster: ClusterReport) -> [String] {
        let tables: [String] = members(cluster) + facts(cluster)
        // On a terminal the worst fact comes first.
        let groups: [FindingText] = paint.columns == nil ? [] : texts(of: cluster.findings)
        let (urgent, other): ([FindingText], [FindingText]) = (
            groups.filter { $0.finding.severity > .info }, groups.filter { $0.finding.severity == .info }
        )
        let parts: [[String]] =
            urgent.isEmpty ? [tables + findings(cluster.findings)] : [blocks(urgent), tables, blocks(other)]
        let body: [String] = Array(parts.filter { !$0.isEmpty }.joined(separator: [""]))
        return [headline(cluster)] + body.map { $0.isEmpty ? "" : "  \($0)" }
    }

    private func revision(of cluster: ClusterReport) -> String? {
        guard let revision = cluster.revision else { return nil }
        // If no member answers, clients may still write.
        let known: [Timestamp?] = cluster.members.filter { $0.status.revision != nil }.map(\.status.figuresTime)
        if !known.contains(nil), let last = known.compactMap(\.self).max() {
            return "revision at least \(revision) (\(max(.zero, now - last).ageText) ago)"
        }
        // The figures of an unchanged cluster are observed less often than its health, so they can be older.
        let age: Duration = cluster.observedTime.map { now - $0 } ?? .zero
        return "revision \(revision)" + (age >= .seconds(5) ? " (observed \(age.ageText) ago)" : "")
    }

    private func headline(_ cluster: ClusterReport) -> String {
        var facts: [String] = cluster.state == .retired && cluster.phase == .retired ? [] : [cluster.phase.rawValue]
        if !cluster.version.isEmpty { facts.append("etcd \(cluster.version)") }
        facts.append(cluster.provider.rawValue)
        if let revision = revision(of: cluster) { facts.append(revision) }
        if cluster.paused { facts.append("paused") }
        if !cluster.successor.isEmpty {
            facts.append("its successor is \(cluster.successor.printable)")
        } else if cluster.phase != .running, !cluster.message.isEmpty, cluster.findings.isEmpty {
            facts.append(cluster.message.printable)
        }
        let state = paint(cluster.state.style, cluster.state.rawValue)
        return "\(paint(.bold, cluster.displayName))  \(state)  \(facts.joined(separator: ", "))"
    }

    func members(_ cluster: ClusterReport) -> [String] {
        if cluster.phase == .retired, cluster.members.isEmpty { return ["its members are not inspected"] }
        return MemberTable(
            members: cluster.members + cluster.learners, version: cluster.version,
            comparison: cluster.inspections.compactMap(\.comparison).max { $0.time < $1.time }, paint: paint, now: now
        ).lines
    }

    /// Returns the table of inspections, backups and trial restores with their ages.
    func facts(_ cluster: ClusterReport) -> [String] {
        var table = TextTable(["", "", "", ""])
        for inspection in cluster.inspections {
            let isOnly = cluster.inspections.count { $0.type == inspection.type } == 1
            table.add([
                .init(inspection.type.rawValue + (isOnly ? "" : " (\(inspection.name))"), .bold),
                .init(inspection.verdict.rawValue, inspection.verdict.style),
                .init(inspection.age.map { "\($0.ageText) ago" } ?? "never"), .init(inspection.message),
            ])
        }
        for gateway in cluster.gateways {
            let count = gateway.readyInstances.map { "\($0)/\(gateway.replicas)" } ?? ""
            table.add([
                .init("Gateway", .bold), .init(gateway.state, CellStyle.style(ofGateway: gateway.state)), .init(count),
                .init(([gateway.name] + gateway.endpoints).joined(separator: " ")),
            ])
        }
        table.add(row(cluster.backup))
        for copy in cluster.backup.copies { table.add(row(copy)) }
        if let drill = cluster.drill { table.add(row(drill)) }
        if cluster.loss.extent != .notServing { table.add(row(cluster.loss)) }
        if cluster.findings.contains(where: { $0.finding.code == .backupStorageNotShared }) {
            table.add([
                .init("Recoverable", .bold), .init("Unknown", .yellow), .init(""),
                .init("only while the leading controller stays the same"),
            ])
        } else if cluster.backup.isUnchecked {
            table.add([
                .init("Recoverable", .bold), .init("Unknown", .yellow), .init(""),
                .init("the storage cannot be checked"),
            ])
        } else {
            for row in rows(ofRecoverable: cluster.backup) { table.add(row) }
        }
        if let lock = cluster.backup.lock {
            let newest: String = lock.newestUntil > lock.until ? ", the newest until \(lock.newestUntil)" : ""
            table.add([
                .init("Protected", .bold), .init("Locked", .green), .init(""),
                .init("all states since \(lock.from) are locked until \(lock.until)\(newest)"),
            ])
        }
        return table.lines(paint, headings: false)
    }

    /// What can be restored: the present span, and then the last earlier spans and gaps, newest first.
    private func rows(ofRecoverable backup: BackupReport) -> [[TextTable.Cell]] {
        guard let from = backup.recoverableFrom, let to = backup.recoverableTo else {
            return backup.gaps.suffix(1).map {
                [
                    .init("Recoverable", .bold), .init("Gap", .yellow), .init(""),
                    .init("nothing from the first storage: \($0.message)"),
                ]
            }
        }
        let logged = backup.isLogged ? backup.loggedFrom : nil
        let before =
            backup.gaps.isEmpty && logged ?? from > from + .seconds(1) ? "; before that the stored backups" : ""
        let span =
            logged.map { "any point in time from \($0) to \(to)\(before)" }
            ?? (backup.earlierSpans.isEmpty
                ? "only the states of the stored backups" : "the stored backups, and these times:")
        let isCut: Bool = backup.gaps.last.map { $0.to == nil } ?? false
        let first: [TextTable.Cell] = [
            .init("Recoverable", .bold),
            isCut ? .init("Gap", .yellow) : .init(backup.isLogged ? "Logged" : "Backups", .green),
            .init("\((now - to).ageText) ago"), .init(span),
        ]
        var parts: [(time: Timestamp, row: [TextTable.Cell])] = backup.earlierSpans.map { span in
            (
                span.from,
                [
                    .init(""), .init("Logged", .green), .init(""),
                    .init("any point in time from \(span.from) to \(span.to)"),
                ]
            )
        }
        for gap in backup.gaps {
            let times: String =
                switch (gap.from, gap.to) {
                case (let from?, let to?): "the times between \(from) and \(to)"
                case (let from?, nil): "the times after \(from)"
                case (nil, let to?): "the times before \(to)"
                case (nil, nil): "the cluster"
                }
            let revisions: String = gap.cause == .timesUnknown ? "; use \(gap.revisionText)" : ""
            parts.append(
                (
                    gap.from ?? Timestamp(secondsSinceEpoch: 0),
                    [
                        .init(""), .init("Gap", gap.cause.isHarm ? .yellow : .dim), .init(""),
                        .init("\(times) cannot be restored: \(gap.message)\(revisions)"),
                    ]
                ))
        }
        let rows: [[TextTable.Cell]] = parts.sorted { $0.time > $1.time }.map(\.row)
        let more: [TextTable.Cell] = [
            .init(""), .init(""), .init(""), .init("\(rows.count - 6) earlier spans and gaps are in -o json"),
        ]
        return [first] + (rows.count > 7 ? rows.prefix(6) + [more] : rows)
    }

    private func row(_ loss: PossibleLoss) -> [TextTable.Cell] {
        let keeper: String =
            switch loss.source {
            case .backup: "a backup"
            case .changeLog: "the change log"
            case .copy: "a copy of the backups"
            case .standby: "a standby"
            case nil: "a storage"
            }
        let rest: String = loss.extent == .nothing ? "all writes" : "the earlier writes"
        let sentence: String =
            switch loss.extent {
            case .everything: "no backup, copy or standby has the data"
            case .unknown: "no backup, copy or standby is known to have the present data"
            case .nothing, .recent, .notServing: "\(loss.text(at: now)); \(keeper) has \(rest)"
            }
        return [.init("Would lose", .bold), .init(loss.extent.rawValue, loss.style), .init(""), .init(sentence)]
    }

    private func row(_ backup: BackupReport) -> [TextTable.Cell] {
        guard backup.standbyOf.isEmpty || backup.time != nil else {
            let text = "a standby of \(backup.standbyOf); its own backups begin when it serves"
            return [.init("Backup", .bold), .init("None", .dim), .init("never"), .init(text)]
        }
        let verdict: TextTable.Cell =
            if backup.isOverdue {
                .init("Overdue", .yellow)
            } else if backup.time != nil {
                .init("Stored", .green)
            } else {
                .init("None", backup.isScheduled ? .yellow : .dim)
            }
        return [
            .init("Backup", .bold), verdict, .init(backup.age.map { "\($0.ageText) ago" } ?? "never"),
            .init(sentence(backup)),
        ]
    }

    private func row(_ copy: BackupCopyReport) -> [TextTable.Cell] {
        let parts: [String?] = [
            copy.lag.map { "lag \($0.ageText)" }, copy.revision.map { "revision \($0)" },
            copy.kept.map { "\($0) kept" + (copy.recoverableFrom.map { " since \($0)" } ?? "") },
            copy.lockedUntil.map { "the newest is locked until \($0)" },
        ]
        return [
            .init("Copy \(copy.name)", .bold),
            .init(copy.state.rawValue, copy.state == .copied ? .green : copy.state == .unknown ? .magenta : .yellow),
            .init(copy.recoverableTo.map { "\((now - $0).ageText) ago" } ?? "never"),
            .init(parts.compactMap(\.self).joined(separator: "; ")),
        ]
    }

    private func row(_ drill: DrillReport) -> [TextTable.Cell] {
        let verdict: TextTable.Cell =
            switch drill.verdict {
            case nil: .init("None", drill.isScheduled ? .yellow : .dim)
            case .passed: .init("Passed", .green)
            case .failed: .init("Failed", .red)
            case .unknown: .init("Unknown", .magenta)
            }
        var parts: [String] = []
        if let time = drill.recoveryTime { parts.append("\(drill.backup) restored in \(time.readableText)") }
        if drill.verdict != .passed, !drill.message.isEmpty { parts.append(drill.message) }
        if !drill.running.isEmpty { parts.append("\(drill.running) is being restored") }
        if let next = drill.nextTime {
            parts.append(next > now ? "next in \((next - now).ageText)" : "next was due \((now - next).ageText) ago")
        } else if !drill.isScheduled {
            parts.append("no schedule")
        }
        return [
            .init("Trial restore", .bold), verdict, .init(drill.age.map { "\($0.ageText) ago" } ?? "never"),
            .init(parts.joined(separator: "; ")),
        ]
    }

    private func sentence(_ backup: BackupReport) -> String {
        var parts: [String] = []
        if !backup.name.isEmpty {
            let figures = [backup.revision.map { "revision \($0)" }, backup.size?.rounded].compactMap(\.self)
            parts.append(([backup.name] + figures).joined(separator: ", "))
        }
        if backup.kept > 0 { parts.append("\(backup.kept) kept") }
        if !backup.running.isEmpty { parts.append("\(backup.running) is running") }
        if let next = backup.nextTime {
            parts.append(next > now ? "next in \((next - now).ageText)" : "next was due \((now - next).ageText) ago")
        } else if !backup.isScheduled {
            parts.append("no schedule")
        }
        return parts.joined(separator: "; ")
    }

    /// Returns the findings with their consequences and remedies.
    func findings(_ findings: [ReportedFinding]) -> [String] {
        guard !findings.isEmpty else { return [paint(.bold, "Findings") + "      none"] }
        let heading: [String] = [paint(.bold, "Findings")]
        if paint.columns != nil { return heading + blocks(texts(of: findings)).map { $0.isEmpty ? "" : "  \($0)" } }
        let width: Int =
            findings.map { $0.isAccepted ? FindingText.acceptedLabel.count : $0.severity.rawValue.count }.max() ?? 0
        return heading + texts(of: findings).flatMap { $0.plainLines(labelWidth: width) }.map { "  \($0)" }
    }

    private func texts(of findings: [ReportedFinding]) -> [FindingText] {
        Symptoms.grouping(findings).map { reported, explained in
            FindingText(
                finding: reported.finding, explained: explained.map(\.finding), paint: paint, now: now,
                accepted: reported.accepted, acceptanceLapse: reported.acceptanceLapse)
        }
    }

    /// The findings for a terminal, with empty lines between them, and with room for an indent of four columns.
    ///
    /// A problem that several members have is one block, if it has one remedy.
    private func blocks(_ texts: [FindingText]) -> [String] {
        var merged: [FindingText] = []
        for text in texts {
            if let index = merged.firstIndex(where: { $0.isAlike(text) }) {
                merged[index].alike.append(text.finding)
                merged[index].explained += text.explained
            } else {
                merged.append(text)
            }
        }
        let wrap: LineWrap = LineWrap(width: (paint.columns ?? .max) - 4)
        return Array(merged.map { $0.lines(wrap) }.joined(separator: [""]))
    }
}

extension PossibleLoss {
    var style: Paint.Style {
        extent == .unknown ? .magenta : isAtRisk ? .yellow : extent == .notServing ? .dim : .green
    }
}

extension MemberPhase {
    var style: Paint.Style? {
        switch self {
        case .running: .green
        case .pending, .starting, .stopped: .dim
        case .backingOff: .yellow
        case .unhealthy, .failed, .unreachable: .red
        }
    }
}
