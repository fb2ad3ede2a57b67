import Model

/// Formats what fills a database as text.
struct KeyspaceText {
    let report: KeyspaceReport
    let paint: Paint

    /// Returns the tables: prefixes, namespaces and single keys.
    var lines: [String] {
        let head = "Read from \(report.source) at \(report.time), revision \(report.revision)"
        return [paint(.dim, head.printable)] + table(of: report.prefixes, "PREFIX") + reads
            + namespaceTotals + table(of: report.namespaces, "PREFIX IN NAMESPACE")
            + table(of: report.largestKeys, "LARGEST KEYS") + table(of: report.mostWrittenKeys, "MOST WRITTEN KEYS")
    }

    /// Explains the column USE.
    private var reads: [String] {
        guard let reads = report.reads, !report.prefixes.isEmpty else { return [] }
        let note = "USE shows the reads and watches through the gateway in the last \(reads.coldAfter.ageText)."
        return [paint(.dim, note + (reads.message.isEmpty ? "" : " Unknown: \(reads.message.inert)."))]
    }

    private var namespaceTotals: [String] {
        guard !report.namespaceTotals.isEmpty else { return [] }
        var table = TextTable(
            ["NAMESPACE", "KEYS", "SIZE", "BEFORE", "SIZE OF VERSIONS", "LIST REQUESTS", "LARGEST LIST"],
            rightAligned: [1, 2, 3, 4, 5])
        for total in report.namespaceTotals {
            let largest = total.largestList.isEmpty ? "-" : "\(total.largestListBytes.rounded) in \(total.largestList)"
            table.add([
                .init(total.name.isEmpty ? "(others)" : total.name), .init("\(total.keys)"), .init(total.bytes.rounded),
                .init(total.previousBytes?.rounded ?? "-"), .init(total.versionBytes.rounded),
                .init("\(total.listRequests)"), .init(largest),
            ])
        }
        let note = "A list of all objects reads SIZE in LIST REQUESTS pages of 500 keys, also with a label selector."
        return [""] + table.lines(paint) + [paint(.dim, note)]
    }

    private func table(of prefixes: [KeyspacePrefix], _ heading: String) -> [String] {
        guard !prefixes.isEmpty else { return [] }
        let uses = prefixes.contains { $0.use != nil } ? ["USE", "LAST READ"] : []
        var table = TextTable(
            [heading, "KEYS", "SIZE", "BEFORE", "VERSIONS", "SIZE OF VERSIONS"] + uses, rightAligned: [1, 2, 3, 4, 5])
        for prefix in prefixes {
            let use = [
                prefix.use == .onlyWatched ? "Only watched" : prefix.use?.rawValue, prefix.lastRead?.description,
            ]
            table.add(
                [
                    .init(prefix.prefix.isEmpty ? "(others)" : prefix.prefix), .init("\(prefix.keys)"),
                    .init(prefix.bytes.rounded), .init(prefix.previousBytes?.rounded ?? "-"),
                    .init("\(prefix.versions)"),
                    .init(prefix.versionBytes.rounded),
                ] + use.prefix(uses.count).map { .init($0 ?? "-") })
        }
        return [""] + table.lines(paint)
    }

    private func table(of keys: [KeyspaceKey], _ heading: String) -> [String] {
        guard !keys.isEmpty else { return [] }
        var table = TextTable([heading, "SIZE", "WRITES", "REVISION"], rightAligned: [1, 2, 3])
        for key in keys {
            table.add([
                .init(key.key), .init(key.bytes.rounded), .init("\(key.writes)"), .init("\(key.revision)"),
            ])
        }
        return [""] + table.lines(paint)
    }
}
