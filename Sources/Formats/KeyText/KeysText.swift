package import Model
package import Terminal

/// The pages of `lodestone keys`.
package struct KeysText {
    /// The columns of the first page, which later pages keep.
    private var widths: [Int] = []

    package init() {}

    /// One key on each line.
    package static func names(in page: KeyPage) -> [String] { page.keys.map(\.key.argument) }

    package static func json(of page: KeyPage) -> String {
        var document: Value = [
            "revision": .integer(page.revision), "keys": .array(page.keys.map { $0.key.named(in: $0.encoded) }),
            "hasMore": .bool(page.hasMore),
        ]
        if let source = page.source { document["source"] = source.encoded }
        return document.prettyJSON + "\n"
    }

    /// The rows of the next page; those of the first one follow the headings.
    package mutating func table(of page: KeyPage, _ paint: Paint) -> [String] {
        var table: TextTable = TextTable(["WRITES", "REVISION", "LEASE", "KEY"], rightAligned: [0, 1])
        for entry in page.keys {
            table.add([
                .init(String(entry.version)), .init(String(entry.modRevision)), .init(entry.lease),
                .init(entry.key.argument),
            ])
        }
        let lines: [String] = table.lines(paint, widths: widths, headings: widths.isEmpty)
        if widths.isEmpty { widths = table.widths }
        return lines
    }
}
