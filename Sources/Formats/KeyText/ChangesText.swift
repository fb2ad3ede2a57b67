package import Manifests
package import Model
package import Terminal

/// The pages of `lodestone changes`, and their totals.
package struct ChangesText {
    private var counts: [ChangedKey.Change: Int] = [:]
    package private(set) var isMasked: Bool = false

    package init() {}

    /// The numbers of the counted keys, such as "3 created, 1 deleted"; nil if there are none.
    package var totals: String? {
        let parts = ChangedKey.Change.allCases.compactMap { change in counts[change].map { "\($0) \(change.word)" } }
        return parts.isEmpty ? nil : parts.joined(separator: ", ")
    }

    package mutating func count(_ page: ChangePage) {
        for change in page.changes {
            counts[change.change, default: 0] += 1
            isMasked = isMasked || change.isMasked
        }
    }

    /// One key on each line.
    package static func names(in page: ChangePage) -> [String] { page.changes.map(\.key.argument) }

    package static func json(of page: ChangePage) -> String {
        let document: Value = [
            "since": page.since.encoded, "until": page.until.encoded,
            "changes": .array(page.changes.map { $0.key.named(in: $0.encoded) }), "hasMore": .bool(page.hasMore),
        ]
        return document.prettyJSON + "\n"
    }

    /// The objects of Kubernetes, and then the other keys.
    package static func tables(of page: ChangePage, _ paint: Paint) -> [String] {
        var objects = TextTable(
            ["CHANGE", "KIND", "NAMESPACE", "NAME", "WRITES", "REVISION", "TIME"], rightAligned: [4, 5])
        var keys = TextTable(["CHANGE", "WRITES", "REVISION", "TIME", "KEY"], rightAligned: [1, 2])
        for row in page.changes {
            let change: TextTable.Cell = .init(row.change.word)
            let writes: TextTable.Cell = .init(String(row.writes))
            let revision: TextTable.Cell = .init(String(row.revision))
            let time: TextTable.Cell = .init(row.time?.description ?? "")
            if row.kind.isEmpty {
                keys.add([change, writes, revision, time, .init(row.key.argument)])
            } else {
                objects.add([
                    change, .init(row.kind.shown), .init(row.namespace.shown), .init(row.name.shown), writes, revision,
                    time,
                ])
            }
        }
        let first: [String] = page.changes.contains { !$0.kind.isEmpty } ? objects.lines(paint) : []
        guard page.changes.contains(where: \.kind.isEmpty) else { return first }
        return first + (first.isEmpty ? [] : [""]) + keys.lines(paint)
    }

    /// A heading and the difference for each key.
    package static func differences(in page: ChangePage, _ paint: Paint) -> [String] {
        var lines: [String] = []
        for change in page.changes {
            let name = [change.namespace.shown, change.name.shown].filter { !$0.isEmpty }.joined(separator: "/")
            let subject = change.kind.isEmpty ? change.key.argument : "\(change.kind.shown) \(name)"
            let time = change.time.map { ", \($0.wholeSeconds)" } ?? ""
            lines.append(paint(.bold, "\(change.change.word) \(subject)") + " (revision \(change.revision)\(time))")
            for bytes in (change.diff ?? "").utf8.split(separator: UInt8(ascii: "\n")) {
                let rest = String(decoding: bytes.dropFirst(), as: UTF8.self)
                let line: LineDifference.Line =
                    switch bytes.first {
                    case UInt8(ascii: "+"): .added(rest)
                    case UInt8(ascii: "-"): .removed(rest)
                    case UInt8(ascii: "@"): .place("@" + rest)
                    default: .same(rest)
                    }
                lines.append(line.painted(paint))
            }
            lines.append("")
        }
        return lines
    }
}

extension LineDifference.Line {
    package func painted(_ paint: Paint) -> String {
        switch self {
        case .place: paint(.dim, text)
        case .same: text
        case .removed: paint(.red, text)
        case .added: paint(.green, text)
        }
    }
}

extension String {
    /// A part of a key on one line.
    fileprivate var shown: String { isPrintableASCII() ? self : EtcdKey(Array(utf8)).description }
}

extension ChangedKey.Change {
    fileprivate var word: String { rawValue.lowercased() }
}
