package import KeyRestore
package import Model
package import Terminal

/// The plan and the result of a restore of keys, for people.
package struct KeyRestoreText {
    private struct Group: Hashable {
        let word: String
        let reason: KeyRestoreEntry.Reason?
        let hasDetail: Bool
    }

    /// The largest number of rows of one action and reason.
    private static let mostRows: Int = 100

    private let paint: Paint
    private let isComplete: Bool
    private let file: String?

    /// Creates the text; `file` is where the keys come from, and nil for the backups.
    package init(_ paint: Paint, isComplete: Bool, file: String?) {
        (self.paint, self.isComplete, self.file) = (paint, isComplete, file)
    }

    /// A report as JSON, with its keys as `lodestone keys` prints them.
    package static func json(of report: KeyRestoreReport) -> String {
        var rest: KeyRestoreReport = report
        rest.entries = []
        var document: Value = rest.encoded
        document["entries"] = .array(report.entries.map { $0.key.named(in: $0.encoded) })
        return document.prettyJSON + "\n"
    }

    /// The source, the keys, the notes and the totals of a plan.
    package func lines(of plan: KeyRestoreReport) -> [String] {
        let head = plan.source.map { "Restore from \(sentence(of: $0))" } ?? "Undo the restore \(plan.undoes)"
        let listed = plan.entries.filter { isComplete || ![.same, .event].contains($0.reason) }
        let actions: [KeyRestoreEntry.Action] = [.create, .change, .delete, .leave]
        let totals = actions.filter { $0 != .delete || plan.source == nil }.map { action in
            "\(plan.entries.count { $0.action == action }) to \(action.rawValue.lowercased())"
        }
        let same = plan.entries.count { $0.reason == .same }
        let total = totals.joined(separator: ", ") + (same > 0 ? " (\(same) already the same)" : "")
        let parts = [[head], rows(listed) { $0.action.rawValue.lowercased() }, plan.notes, [total]]
        return Array(parts.filter { !$0.isEmpty }.joined(separator: [""]))
    }

    /// The planned writes that did not happen, or may not have happened.
    package func unwritten(in result: KeyRestoreReport) -> [String] {
        let entries = result.entries.filter { $0.outcome != nil && $0.outcome != .written }.map { entry in
            var entry = entry
            entry.detail = entry.outcome == .conflict ? "the cluster changed after the plan was shown" : ""
            return entry
        }
        return rows(entries) { $0.outcome == .unknown ? "unknown" : "not written" }
    }

    /// The keys without a manifest that the user may miss, the notes and the totals.
    package func omissions(in report: KeyRestoreReport, printed: Int) -> [String] {
        let missed = report.entries.filter { $0.reason?.isProblem ?? false }
        let source = report.source.map { " of \(sentence(of: $0))" } ?? ""
        return missed.map { "left out \($0.key.argument): \($0.detail)" } + report.notes
            + ["\(printed) printed and \(report.entries.count) left out\(source)"]
    }

    private func sentence(of source: PastSource) -> String { source.sentence + (file.map { " in \($0)" } ?? "") }

    private func rows(_ entries: [KeyRestoreEntry], _ word: (KeyRestoreEntry) -> String) -> [String] {
        guard !entries.isEmpty else { return [] }
        var table = TextTable(["ACTION", "KEY", "NOTE"])
        var counts: [Group: Int] = [:]
        var hidden = 0
        for entry in entries {
            let group: Group = Group(word: word(entry), reason: entry.reason, hasDetail: !entry.detail.isEmpty)
            counts[group, default: 0] += 1
            guard isComplete || counts[group, default: 0] <= Self.mostRows else {
                hidden += 1
                continue
            }
            let style: Paint.Style? =
                entry.reason?.isProblem ?? false || [.change, .delete].contains(entry.action)
                ? .yellow : entry.action == .leave ? .dim : nil
            table.add([.init(word(entry), style), .init(entry.key.argument), .init(entry.detail)])
        }
        return table.lines(paint) + (hidden > 0 ? ["and \(hidden) more; -o wide lists all keys"] : [])
    }
}

extension PastSource {
    /// The state for people, such as "revision 41 (2026-11-21T14:00:00Z), from the backup orders-1".
    package var sentence: String { moment + (backup.isEmpty ? "" : ", from the backup \(backup)") }

    package var moment: String { "revision \(revision)" + (time.map { " (\($0.wholeSeconds))" } ?? "") }
}
