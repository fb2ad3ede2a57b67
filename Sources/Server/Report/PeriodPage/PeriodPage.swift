public import Model

/// The report of a period as a page: one file for `report -o html`, and the same elements for the dashboard.
public struct PeriodPage: Sendable {
    private let report: PeriodReport

    /// The file loads nothing and runs nothing.
    private static let policy: String =
        "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'"

    private static let terms: [(term: String, meaning: String)] = [
        ("No quorum", "too few members worked together, so the cluster could not serve its clients."),
        ("No writes", "the cluster did not accept new data."),
        ("Unknown", "the state was not observed. The other figures leave this time out."),
        ("Worst exposure", "how much recent data a failure of all members would have lost at the worst moment."),
        ("Trial restores", "tests that prove that a backup can be restored."),
    ]

    public init(_ report: PeriodReport) {
        self.report = report
    }

    /// The page as one HTML file.
    public var html: String {
        var title: String = ""
        MarkupNode(.title, text: "etcd report, \(period)").write(to: &title)
        var body: String = ""
        for part in parts { part.write(to: &body) }
        return """
            <!doctype html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta http-equiv="Content-Security-Policy" content="\(Self.policy)">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            \(title)
            <style>
            \(Self.fileStyle)
            \(Self.style)
            </style>
            </head>
            <body>
            <main class="history">
            <h1>etcd report</h1>
            \(body)</main>
            </body>
            </html>

            """
    }

    /// The page for the dashboard, which creates the elements itself: `items` has one `MarkupNode` for each part.
    public var encoded: Value { ["items": .array(parts.map(\.encoded))] }

    private var period: String { "\(report.since.pageText) to \(report.until.pageText) UTC" }

    private var parts: [MarkupNode] {
        let lead: [MarkupNode] = [
            MarkupNode(.p, "dates", text: period), MarkupNode(.p, "sentence", text: report.summary),
        ]
        let notes: [MarkupNode] = report.notes.map { MarkupNode(.p, "note", text: $0) }
        return [MarkupNode(.section, "lead", lead + notes), PeriodTimeline(report).section, entries, figures]
            .compactMap(\.self)
    }

    private var entries: MarkupNode? {
        guard !report.entries.isEmpty else { return nil }
        let rows: [MarkupNode] = report.entries.map { entry in
            let sign: TimelineSign = TimelineSign(entry)
            let details: [MarkupNode] = entry.details.map { MarkupNode(.div, "detail", text: $0) }
            return MarkupNode(
                .tr, "is-\(entry.label.rawValue.lowercased())",
                [
                    MarkupNode(.td, "when", text: entry.when), MarkupNode(.td, "subject", text: entry.subject),
                    MarkupNode(.td, "label", [sign.sample, .text(entry.label.rawValue)]),
                    MarkupNode(.td, "lasted", text: entry.lasted),
                    MarkupNode(.td, "what", [MarkupNode(.div, "message", text: entry.message)] + details),
                ])
        }
        let table: MarkupNode = Self.table(["Time (UTC)", "Cluster", "Type", "Duration", "What happened"], rows)
        return MarkupNode(.section, "entries", [MarkupNode(.h2, text: "Incidents and changes"), table])
    }

    private var figures: MarkupNode? {
        guard !report.clusters.isEmpty else { return nil }
        let rows: [MarkupNode] = report.clusters.map { cluster in
            let name: MarkupNode = MarkupNode(.th, "subject", with: [.scope: "row"], [.text(cluster.subject)])
            let state: MarkupNode = MarkupNode(.td, "label", text: cluster.state.rawValue)
            return MarkupNode(
                .tr, "is-\(cluster.state.rawValue.lowercased())",
                [name, state] + cluster.cells.map { MarkupNode(.td, text: $0) })
        }
        let terms: [MarkupNode] = Self.terms.map { MarkupNode(.li, "", [MarkupNode(.b, text: "\($0): "), .text($1)]) }
        return MarkupNode(
            .section, "totals",
            [
                MarkupNode(.h2, text: "Figures of each cluster"),
                MarkupNode(.ul, "terms", terms),
                Self.table(["Cluster", "Worst state"] + PeriodCluster.columns, rows),
            ])
    }

    private static func table(_ titles: [String], _ rows: [MarkupNode]) -> MarkupNode {
        let head: MarkupNode = MarkupNode(.tr, "", titles.map { MarkupNode(.th, with: [.scope: "col"], [.text($0)]) })
        return MarkupNode(
            .div, "wide", [MarkupNode(.table, "", [MarkupNode(.thead, "", [head]), MarkupNode(.tbody, "", rows)])])
    }
}

extension Timestamp {
    /// The time in UTC, such as `2026-11-21 02:14:05`.
    var pageText: String { "\(description.prefix(10)) \(description.dropFirst(11).prefix(8))" }
}
