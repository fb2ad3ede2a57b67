import Archive
import Diagnosis
import Etcd
import Inspectors
import Model
import NodeReading
import NodeRepair

/// What a repair loses, and what only each of two histories has, as text.
struct LossText {
    let facts: NodeFacts
    let evidence: NodeEvidence
    /// The time in the names of the kept data.
    let time: Timestamp

    /// For a step that replaces no data, and therefore needs no comparison.
    static let nothingSetAside: String = "no data is set aside"

    /// The lines of a plan's loss, the worst first; "none" is only the result of comparisons.
    func lines(of plan: NodeRepairPlan) -> [String] {
        let proven: [GivenUpLine] = plan.givenUp.filter(\.measured.hasOwn)
        let open: [GivenUpLine] = plan.givenUp.filter { !$0.measured.hasOwn && !$0.measured.isNone }
        let ofDisk: UnsharedWrites? = proven.first { $0.pair.line == .disk }?.measured.writes
        var lines: [String] = proven.flatMap { line in
            let isOnDisk: Bool = line.pair.line == .storage && line.measured.writes == ofDisk
            return isOnDisk ? ["The storage has these writes too."] : provenLoss(line)
        }
        if case .found(let fromDisk) = plan.choice {
            let revision: Int64? = fromDisk ? facts.disk.reach : facts.stored?.revision
            lines += plan.newerStandbys.map { $0.warning(beside: revision) } + lossOfOtherNodes(fromDisk: fromDisk)
        }
        lines += open.map(openLoss)
        let none: [String] = plan.givenUp.filter(\.measured.isNone).map { proof($0.pair, $0.measured) }
        guard lines.isEmpty else { return lines + none }
        switch plan.choice {
        case .refuse: return []
        case .nothing: return plan.steps.isEmpty ? [] : ["none"] + none
        case .join: return ["none"] + (facts.disk.hasData ? [] : ["This node has no data."]) + none
        case .found: return [none.isEmpty ? "no write of this disk, which was the only member" : "none"] + none
        case .start(let group?):
            let pair: LinePair = LinePair(.disk, notIn: HistoryLine(group))
            guard let measured = facts.comparisons[pair], measured.isNone else { return [Self.nothingSetAside] }
            return ["none", proof(pair, measured)]
        case .start, .promote: return [Self.nothingSetAside]
        }
    }

    /// Two histories side by side.
    func table(_ one: HistoryLine, _ other: HistoryLine) -> [String] {
        var table: TextTable = TextTable(["", name(of: one), name(of: other)])
        let columns: [[String]] = [column(one, beside: other), column(other, beside: one)]
        for (index, title) in ["cluster", "members", "last write", "only here", "such as"].enumerated() {
            table.add(([title] + columns.map { $0[index] }).map { TextTable.Cell($0) })
        }
        return table.lines(Paint(isEnabled: false))
    }

    func name(of line: HistoryLine) -> String {
        switch line {
        case .disk: "this disk"
        case .storage: "the storage"
        case .cluster: "the cluster of \(facts.lines.group(of: line)?.names.listed ?? "other members")"
        }
    }

    // MARK: One line

    private func column(_ line: HistoryLine, beside other: HistoryLine) -> [String] {
        let own: UnsharedWrites? = facts.comparisons[LinePair(line, notIn: other)]?.writes
        let members: [EtcdMember] =
            facts.lines.group(of: line)?.members
            ?? (line == .disk ? facts.disk.members : evidence.storage?.members ?? [])
        let revision: Int64? = own.flatMap { $0.lastRevision > 1 ? $0.lastRevision : nil }
        let time: String = line == .storage ? evidence.storage?.plan.shownTime.map { ", \($0)" } ?? "" : ""
        let last: String = revision.map { "revision \($0)\(time)" } ?? (own?.isNone == true ? "none" : "unknown")
        let only: String =
            own.map {
                $0.isNone ? "nothing" : $0.count > 0 ? Self.amount($0) : "up to \($0.unverified.counted("write"))"
            }
            ?? "unknown"
        return [
            facts.lines.cluster(of: line)?.text ?? "unknown",
            members.isEmpty ? "unknown" : members.map(\.label).sorted().joined(separator: ", "), last, only,
            own?.keys.last.map { Self.shown($0, width: 36) } ?? "-",
        ]
    }

    static func amount(_ own: UnsharedWrites) -> String {
        let isLowerBound: Bool = own.unverified > 0 || own.comparedRequests != nil
        return (isLowerBound ? "at least " : "") + own.count.counted("write")
            + (own.sharedRevision > 0 ? " after revision \(own.sharedRevision)" : "")
    }

    private static func shown(_ key: [UInt8], width: Int) -> String {
        let text: String = EtcdKey(key).description
        return text.count <= width ? text : "\(text.prefix(width - 3))..."
    }

    private func provenLoss(_ line: GivenUpLine) -> [String] {
        guard let own = line.measured.writes else { return [] }
        let example: String = own.keys.last.map { ", such as \(Self.shown($0, width: 48))" } ?? ""
        return [
            "\(Self.amount(own)) that only \(name(of: line.pair.line)) has\(example)", wayBack(line.pair.line, own),
        ]
    }

    private func wayBack(_ line: HistoryLine, _ own: UnsharedWrites) -> String {
        let restore: ShellCommand =
            "lodestone restore keys \(evidence.cluster ?? "NAME") \(evidence.namespaceArguments)"
        switch line {
        case .cluster: return "Its nodes keep them; their repair prints how to get them back."
        case .storage:
            let source: [String] = [
                "--incarnation", evidence.storage?.plan.backup.cluster.incarnation ?? "", "--at-revision",
                String(own.lastRevision),
            ]
            let command: ShellCommand = "\(restore) / \(source) --overwrite"
            return "To get them back, give their prefix to \(command)."
        case .disk:
            let node: NodeDescription = evidence.preparation.node
            let kept: String = FormerFile.name(of: "\(node.dataDirectory ?? "")/member", at: time)
            guard own.comparedRequests == nil, !facts.disk.isDeleted else {
                return facts.disk.isDeleted
                    ? "Its files are deleted; save them first with `lodestone snapshot save`."
                    : "Its database cannot be read, so they stay only in the write-ahead log in \(kept)."
            }
            let log: [String] = node.logDirectory.map { ["--wal-dir", FormerFile.name(of: $0, at: time)] } ?? []
            let command: ShellCommand =
                "\(restore) --from-file \(kept) \(log) --after-revision \(String(own.sharedRevision)) --overwrite"
            return facts.isOutvoted
                ? "The majority has other data, so they may be damage; to see them, add --dry-run to \(command)."
                : "To get them back, run \(command)."
        }
    }

    private func openLoss(_ line: GivenUpLine) -> String {
        let (name, other): (String, String) = (name(of: line.pair.line), name(of: line.pair.other))
        switch line.measured {
        case .failed(let problem): return "unknown: \(name) cannot be compared with \(other) (\(problem.inert))"
        case .compared(let own) where own.comparedRequests != nil:
            let log: String =
                own.unverified == 0
                ? "has the last write of its log"
                : "shows no sign of the last \(own.unverified.counted("write")) of its log"
            return "unknown: the database of this disk cannot be read; \(other) \(log)"
        case .compared(let own):
            let reach: String = own.sharedRevision > 0 ? "revision \(own.sharedRevision)" : "no revision"
            return
                "unknown: the comparison has reached \(reach); \(own.unverified.counted("write")) of \(name) after that "
                + "may be compacted in \(other), or may never have been there"
        }
    }

    private func proof(_ pair: LinePair, _ measured: MeasuredWrites) -> String {
        let last: Int64 = measured.writes?.lastRevision ?? 0
        guard last > 1 else { return "There is no write on \(name(of: pair.line))." }
        return "Each write of \(name(of: pair.line)), up to revision \(last), is also in \(name(of: pair.other))."
    }

    // MARK: A new cluster

    /// The disks of lost members cannot be compared.
    private func lossOfOtherNodes(fromDisk: Bool) -> [String] {
        let isAlone: Bool = fromDisk && facts.disk.isWhole && facts.disk.members.map(facts.own.hasAddress) == [true]
        let reach: Int64 = (fromDisk ? facts.disk.reach : facts.stored?.revision) ?? 0
        var lines: [String] = isAlone ? [] : ["unknown: writes after revision \(reach) that only other members have"]
        if let controller = evidence.controller,
            controller.cluster == facts.lines.cluster(of: fromDisk ? .disk : .storage),
            let highest = controller.record.history?.highestRevision, highest > reach
        {
            lines = ["at least \((highest - reach).counted("write")); the cluster had revision \(highest)"]
        }
        if facts.stored == nil { lines.append("unknown: the backups were not asked, and may be newer") }
        let alive: [String] = facts.peers.filter { !$0.serves && $0.cluster == facts.disk.identity?.cluster }.map(
            \.member.label)
        if !alive.isEmpty {
            lines.append(
                "The write-ahead log of \(alive.listed) may reach further; --dry-run there shows its term and index.")
        }
        if evidence.preparation.node.flags["enable-v2"] == "true" {
            lines.append("The keys of the v2 API are not carried over.")
        }
        return lines
    }
}
