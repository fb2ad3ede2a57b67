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
        PageNode(.title, text: "etcd report, \(period)").write(to: &title)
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

    /// The page for the dashboard, which creates the elements itself: `items` has one `PageNode` for each part.
    public var encoded: Value { ["items": .array(parts.map(\.encoded))] }

    private var period: String { "\(report.since.pageText) to \(report.until.pageText) UTC" }

    private var parts: [PageNode] {
        let lead: [PageNode] = [PageNode(.p, "dates", text: period), PageNode(.p, "sentence", text: report.summary)]
        let notes: [PageNode] = report.notes.map { PageNode(.p, "note", text: $0) }
        return [PageNode(.section, "lead", lead + notes), PeriodTimeline(report).section, entries, figures]
            .compactMap(\.self)
    }

    private var entries: PageNode? {
        guard !report.entries.isEmpty else { return nil }
        let rows: [PageNode] = report.entries.map { entry in
            let sign: TimelineSign = TimelineSign(entry)
            let details: [PageNode] = entry.details.map { PageNode(.div, "detail", text: $0) }
            return PageNode(
                .tr, "is-\(entry.label.rawValue.lowercased())",
                [
                    PageNode(.td, "when", text: entry.when), PageNode(.td, "subject", text: entry.subject),
                    PageNode(.td, "label", [sign.sample, .text(entry.label.rawValue)]),
                    PageNode(.td, "lasted", text: entry.lasted),
                    PageNode(.td, "what", [PageNode(.div, "message", text: entry.message)] + details),
                ])
        }
        let table: PageNode = Self.table(["Time (UTC)", "Cluster", "Type", "Duration", "What happened"], rows)
        return PageNode(.section, "entries", [PageNode(.h2, text: "Incidents and changes"), table])
    }

    private var figures: PageNode? {
        guard !report.clusters.isEmpty else { return nil }
        let rows: [PageNode] = report.clusters.map { cluster in
            let name: PageNode = PageNode(.th, "subject", with: [.scope: "row"], [.text(cluster.subject)])
            let state: PageNode = PageNode(.td, "label", text: cluster.state.rawValue)
            return PageNode(
                .tr, "is-\(cluster.state.rawValue.lowercased())",
                [name, state] + cluster.cells.map { PageNode(.td, text: $0) })
        }
        let terms: [PageNode] = Self.terms.map { PageNode(.li, "", [PageNode(.b, text: "\($0): "), .text($1)]) }
        return PageNode(
            .section, "totals",
            [
                PageNode(.h2, text: "Figures of each cluster"),
                Self.table(["Cluster", "Worst state"] + PeriodCluster.columns, rows), PageNode(.ul, "terms", terms),
            ])
    }

    private static func table(_ titles: [String], _ rows: [PageNode]) -> PageNode {
        let head: PageNode = PageNode(.tr, "", titles.map { PageNode(.th, with: [.scope: "col"], [.text($0)]) })
        return PageNode(
            .div, "wide", [PageNode(.table, "", [PageNode(.thead, "", [head]), PageNode(.tbody, "", rows)])])
    }
}

extension Timestamp {
    /// The time in UTC, such as `2026-11-21 02:14:05`.
    var pageText: String { "\(description.prefix(10)) \(description.dropFirst(11).prefix(8))" }
}
