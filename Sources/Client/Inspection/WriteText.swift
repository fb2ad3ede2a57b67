import Model

/// Formats which keys are written as text.
struct WriteText {
    let report: WriteReport
    let paint: Paint

    /// Returns the table of prefixes.
    var lines: [String] {
        let count = report.writes.counted("write")
        let head = "\(count) in \(report.duration.seconds.tenths)s, seen by \(report.source) at \(report.time)"
        guard !report.prefixes.isEmpty else { return [paint(.dim, head.printable)] }
        var table = TextTable(
            ["PREFIX", "WRITES/S", "SHARE", "DELETIONS", "SIZE/S"], rightAligned: [1, 2, 3, 4])
        for prefix in report.prefixes {
            let size = ByteCount(Int64(report.rate(of: prefix.bytes.bytes)))
            table.add([
                .init(prefix.prefix.isEmpty ? "(no prefix)" : prefix.prefix),
                .init(report.rate(of: prefix.writes).tenths),
                .init("\(report.percent(of: prefix)) %"), .init("\(prefix.deletions)"),
                .init(size.rounded),
            ])
        }
        return [paint(.dim, head.printable), ""] + table.lines(paint)
    }
}
