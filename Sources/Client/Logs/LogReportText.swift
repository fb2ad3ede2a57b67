import Inspectors
import LogAnalysis
import Model

/// Formats an analysis of logs as text.
struct LogReportText {
    let report: LogReport
    let paint: Paint

    /// Returns the summary, the tables of requests, and the events.
    var lines: [String] {
        let parts = [
            summary, table(report.combined, ["VERB", "RESOURCE", "NAMESPACE", "CLIENT"]),
            table(report.byVerb, ["VERB"]),
            table(report.byResource, ["RESOURCE"]), table(report.byNamespace, ["NAMESPACE"]),
            table(report.byClient, ["CLIENT"]), hasSources ? table(report.bySource, ["SOURCE"]) : [],
            table(report.slowest, "SLOWEST"), table(report.largest, "LARGEST"), events,
        ]
        return Array(parts.filter { !$0.isEmpty }.joined(separator: [""]))
    }

    private var hasSources: Bool { report.bySource.rows.count + report.bySource.omittedRows > 1 }

    private var summary: [String] {
        let period = report.from.flatMap { from in report.to.map { ", from \(from) to \($0)" } } ?? ""
        var lines = ["Lines:       \(report.lines)\(period)"]
        if let first = report.firstUnreadable {
            let reasons = LineProblem.allCases.compactMap { problem in
                report.unreadable[problem].map { "\($0) \(problem.text)" }
            }
            let text = "\(reasons.joined(separator: ", ")); the first is line \(first.line) of \(first.file.printable)"
            lines.append("Unreadable:  \(paint(.yellow, text))")
        }
        let others = report.otherRequests > 0 ? "; \(report.otherRequests) more below both limits" : ""
        lines.append(
            "Requests:    \(report.slowRequests) slow (from \(report.slow.goText)), "
                + "\(report.largeRequests) large (from \(report.large.rounded))\(others)")
        let counts = LogEvent.Kind.allCases.compactMap { kind in
            report.eventCounts[kind].map { "\($0) \(kind.rawValue)" }
        }
        return lines + ["Events:      \(counts.isEmpty ? "none" : counts.joined(separator: ", "))"]
    }

    private func table(_ requests: RequestTable, _ headings: [String]) -> [String] {
        guard !requests.rows.isEmpty else { return [] }
        var table = TextTable(
            headings + ["COUNT", "TIME", "LONGEST", "BYTES"], rightAligned: Set(headings.count..<headings.count + 4))
        for row in requests.rows {
            let figures = row.figures
            let cells = ["\(figures.count)", figures.time.figure, figures.longest.figure, Self.size(figures.bytes)]
            table.add(row.names.map { Self.cell($0) } + cells.map { .init($0) })
        }
        var lines = table.lines(paint)
        if requests.omittedRows > 0 { lines.append(paint(.dim, "\(requests.omittedRows) more; see --top")) }
        if let limit = requests.reachedLimit {
            let text = "This table is full: it counts only the first \(limit) groups separately. Use --since or --slow."
            lines.append(paint(.yellow, text))
        }
        return lines
    }

    private func table(_ requests: [SingleRequest], _ heading: String) -> [String] {
        guard !requests.isEmpty else { return [] }
        var table = TextTable(
            [heading, "TIME", "BYTES", "CLIENT"] + (hasSources ? ["SOURCE"] : []) + ["VERB", "KEY"],
            rightAligned: [1, 2])
        for request in requests {
            let figures: [TextTable.Cell] = [
                Self.cell(request.time?.description), .init(request.duration.figure), .init(Self.size(request.bytes)),
                Self.cell(request.client),
            ]
            let key = Self.cell(request.key.map { request.isRange ? "\($0)*" : $0 })
            table.add(figures + (hasSources ? [Self.cell(request.source)] : []) + [.init(request.verb), key])
        }
        return table.lines(paint)
    }

    private var events: [String] {
        guard !report.events.isEmpty else { return [] }
        var table = TextTable(["WHEN", "SOURCE", "EVENT", "MESSAGE"])
        for event in report.events {
            let isTrouble = ![.leaderElected, .defragmented, .memberStarted].contains(event.kind)
            table.add([
                Self.cell(event.time?.description), Self.cell(event.source),
                .init(event.kind.rawValue, event.kind == .memberCrashed ? .red : isTrouble ? .yellow : nil),
                .init(event.message),
            ])
        }
        let older = report.omittedEvents > 0 ? [paint(.dim, "\(report.omittedEvents) older; see --events")] : []
        let remedies: [String] = report.events.compactMap(\.reason).map { reason in
            "Remedy if \(reason.explanation): \(reason.advice)"
        }
        return table.lines(paint) + older + remedies.distinct
    }

    private static func cell(_ name: String?) -> TextTable.Cell {
        guard let name else { return .init("(not logged)", .dim) }
        return .init(name.isEmpty ? "-" : name.inert)
    }

    private static func size(_ bytes: Int64?) -> String { bytes.map { ByteCount($0).rounded } ?? "?" }
}

extension LineProblem {
    fileprivate var text: String {
        switch self {
        case .unknownFormat: "in no format of etcd"
        case .cut: "cut or damaged"
        case .tooLong: "longer than 1 MiB"
        }
    }
}

extension ExitReason {
    /// The remedy, and what the next upgrade needs.
    var advice: String { remedy.description + (preparation.map { " Prepare the next upgrade: \($0)" } ?? "") }
}

extension LogEvent {
    /// Why the member has crashed; nil for other events, and for unknown words.
    var reason: ExitReason? { cause.flatMap { EtcdLastWords.of($0[...])?.reason } }

    /// What happened, with its figures.
    var message: String {
        let leader = (leader ?? "an unknown member") + (leaderSource.map { " (\($0))" } ?? "")
        let time = longest.map { (count > 1 ? "up to " : "") + $0.figure }
        let text: String =
            switch kind {
            case .leaderElected: "\(leader) is the leader" + (term.map { " of term \($0)" } ?? "")
            case .leaderLost: "the member lost its leader \(leader)"
            case .electionStarted: "the member started an election"
            case .slowDisk: "syncing the write-ahead log took \(time ?? "too long")"
            case .lateHeartbeat:
                "the leader's heartbeat was \(time.map { "\($0) " } ?? "")late; its disk or CPU is slow"
            case .slowQuorum: "reads waited for the quorum; a member or the network is slow"
            case .defragmented: "defragmentation blocked the member" + (time.map { " for \($0)" } ?? "")
            case .memberStarted: "the member started"
            case .memberCrashed:
                "the member crashed\(reason.map { ", because \($0.explanation)" } ?? ""): \((cause ?? "").inert)"
            }
        return count > 1 ? "\(text) (\(count) times\(until.map { " until \($0)" } ?? ""))" : text
    }
}
