import Manifests
import Model

/// Prints the pages of `lodestone changes`.
struct ChangesText {
    /// The number of rows from which a table is printed before the end of the list.
    private static let mostRows: Int = 2000

    private let output: ChangesCommand.Output
    private let console: Console
    private var rows: [ChangedKey] = []
    private var counts: [ChangedKey.Change: Int] = [:]
    private var hasDiffs: Bool = false
    private var isMasked: Bool = false

    init(output: ChangesCommand.Output, console: Console) { (self.output, self.console) = (output, console) }

    /// Prints a page, or keeps its rows for the table.
    mutating func add(_ page: ChangePage) throws {
        for change in page.changes {
            counts[change.change, default: 0] += 1
            (hasDiffs, isMasked) = (hasDiffs || change.diff != nil, isMasked || change.isMasked)
        }
        switch output {
        case .name:
            for change in page.changes { try console.print(change.key.argument) }
        case .json:
            let changes = page.changes.map { $0.encoded.merging(patch: ["key": .string($0.key.argument)]) }
            let document: Value = [
                "since": page.since.encoded, "until": page.until.encoded, "changes": .array(changes),
                "hasMore": .bool(page.hasMore),
            ]
            try console.write(document.prettyJSON + "\n")
        case .table where hasDiffs:
            for change in page.changes { try printDiff(of: change) }
        case .table:
            rows += page.changes
            if rows.count >= Self.mostRows { try printTables() }
        }
    }

    /// Prints the remaining rows, and the totals as notes.
    mutating func finish(from since: PastSource, to until: PastSource, hasMore: Bool) throws {
        try printTables()
        let totals = ChangedKey.Change.allCases.compactMap { change in counts[change].map { "\($0) \(change.word)" } }
        let text = totals.isEmpty ? "no changes" : totals.joined(separator: ", ")
        try console.note("\(text) between \(since.moment) and \(until.moment)")
        if hasMore { try console.note("more keys follow; list all with --limit 0, or give a prefix") }
        if isMasked { try console.note("the values of Secrets are masked; see --reveal") }
        if output == .table, !hasDiffs, !totals.isEmpty { try console.note("--diff shows how the values changed") }
    }

    /// Prints the objects of Kubernetes, and then the other keys.
    private mutating func printTables() throws {
        var objects = TextTable(
            ["CHANGE", "KIND", "NAMESPACE", "NAME", "WRITES", "REVISION", "TIME"], rightAligned: [4, 5])
        var keys = TextTable(["CHANGE", "WRITES", "REVISION", "TIME", "KEY"], rightAligned: [1, 2])
        for row in rows {
            let figures = ["\(row.writes)", "\(row.revision)", row.time.map { "\($0.wholeSeconds)" } ?? ""]
            if row.kind.isEmpty {
                keys.add(([row.change.word] + figures + [row.key.argument]).map { .init($0) })
            } else {
                objects.add(([row.change.word] + row.object + figures).map { .init($0) })
            }
        }
        let hasKeys = rows.contains(where: \.kind.isEmpty)
        let hasObjects = rows.contains { !$0.kind.isEmpty }
        rows = []
        if hasObjects { for line in objects.lines(console.paint) { try console.print(line) } }
        if hasObjects, hasKeys { try console.print() }
        if hasKeys { for line in keys.lines(console.paint) { try console.print(line) } }
    }

    private func printDiff(of change: ChangedKey) throws {
        let name = change.object.dropFirst().filter { !$0.isEmpty }.joined(separator: "/")
        let subject = change.kind.isEmpty ? change.key.argument : "\(change.object[0]) \(name)"
        let time = change.time.map { ", \($0.wholeSeconds)" } ?? ""
        try console.print(
            console.paint(.bold, "\(change.change.word) \(subject)") + " (revision \(change.revision)\(time))")
        for bytes in (change.diff ?? "").utf8.split(separator: UInt8(ascii: "\n")) {
            let rest = String(decoding: bytes.dropFirst(), as: UTF8.self)
            let line: LineDifference.Line =
                switch bytes.first {
                case UInt8(ascii: "+"): .added(rest)
                case UInt8(ascii: "-"): .removed(rest)
                case UInt8(ascii: "@"): .place("@" + rest)
                default: .same(rest)
                }
            try console.print(line.painted(console.paint))
        }
        try console.print()
    }
}

extension ChangedKey {
    /// The kind, the namespace and the name, each on one line.
    fileprivate var object: [String] { [kind, namespace, name].map { EtcdKey(Array($0.utf8)).description } }
}

extension ChangedKey.Change {
    fileprivate var word: String { rawValue.lowercased() }
}
