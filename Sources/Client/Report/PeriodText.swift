import Model
import Report

/// Formats the report of a period as text, with colours on a terminal.
struct PeriodText {
    /// The fewest columns in which a message stands beside its time.
    private static let narrowestMessage: Int = 40

    let paint: Paint

    func lines(_ report: PeriodReport) -> [String] {
        var lines: [String] = wrapped(report.summary).map { paint(.bold, $0) } + report.notes.flatMap { wrapped($0) }
        if !report.entries.isEmpty { lines += [""] + timeline(report.entries) }
        guard !report.clusters.isEmpty else { return lines }
        var table: TextTable = TextTable(["CLUSTER", "WORST STATE"] + PeriodCluster.columns.map { $0.uppercased() })
        for cluster in report.clusters {
            let lead: [TextTable.Cell] = [
                .init(cluster.subject, .bold), .init(cluster.state.rawValue, cluster.state.style),
            ]
            table.add(lead + cluster.cells.map { TextTable.Cell($0) })
        }
        return lines + [""] + table.lines(paint)
    }

    /// A row for each entry, with its details under its message.
    func timeline(_ entries: [PeriodEntry]) -> [String] {
        var table: TextTable = TextTable(["TIME (UTC)", "CLUSTER", "TYPE", "LASTED"])
        for entry in entries {
            table.add([
                .init(entry.when), .init(entry.subject, .bold), .init(entry.label.rawValue, entry.label.style),
                .init(entry.lasted),
            ])
        }
        let start: Int = table.widths.reduce(0) { $0 + $1 + 3 }
        let isBeside: Bool = paint.columns.map { $0 - start >= Self.narrowestMessage } ?? true
        let margin: String = String(repeating: " ", count: isBeside ? start : 4)
        func row(_ lead: String, _ text: String) -> [String] {
            guard isBeside else { return [lead] + wrapped(text, after: margin) }
            return wrapped(text, after: lead + margin.dropFirst(lead.visibleWidth))
        }
        let leads: [String] = table.lines(paint.fitted(to: nil))
        var lines: [String] = leads.prefix(1).flatMap { isBeside ? row($0, paint(.dim, "WHAT HAPPENED")) : [$0] }
        for (lead, entry) in zip(leads.dropFirst(), entries) {
            lines += row(lead, entry.message) + entry.details.flatMap { wrapped($0, after: margin + "  ") }
        }
        return lines
    }

    private func wrapped(_ text: String, after lead: String = "") -> [String] {
        paint.columns.map { LineWrap(width: $0).lines(text, after: lead) } ?? [lead + text]
    }
}

extension PeriodEntry.Label {
    fileprivate var style: Paint.Style? {
        switch self {
        case .critical: .red
        case .unknown: .magenta
        case .warning: .yellow
        case .change: nil
        case .planned, .info: .dim
        }
    }
}
