import LogAnalysis

/// The analysis of some logs, with the problems of their files.
struct LogReading: Sendable {
    var report: LogReport
    /// The logs that are missing, shortened, or without a line of etcd.
    var warnings: [String] = []
    /// The files that could be read only in part.
    var failures: [String] = []
}

extension LogReading {
    /// Reads files one after the other.
    ///
    /// - Throws: `FileError`; `CommandFailure` if they have lines, but none of etcd, so that a wrong file does not look
    ///   like a healthy cluster.
    init(_ files: [LogFile], _ analyzer: LogAnalyzer) throws {
        var (warnings, failures): ([String], [String]) = ([], [])
        var (readable, unreadable): (Int64, Int64) = (0, 0)
        for file in files {
            analyzer.begin(file.label)
            if let failure = try file.read(into: analyzer) { failures.append("\(failure)") }
            let lines = analyzer.end()
            readable += lines.readable
            unreadable += lines.unreadable
            if lines == (0, 0) { warnings.append("\(file.label) is empty") }
            if lines.readable == 0, analyzer.hasZeroByte {
                failures.append("\(file.label) is not UTF-8 text; convert a log in UTF-16 with \"iconv -f UTF-16\"")
                continue
            }
            guard lines.readable == 0, lines.unreadable > 0 else { continue }
            warnings.append(
                "\(file.label): no line is a whole log line of etcd (\(lines.unreadable) read); use the log as etcd, "
                    + "journalctl or kubectl wrote it, with one message in each line")
        }
        guard readable > 0 || (unreadable == 0 && failures.isEmpty) else {
            throw CommandFailure((warnings + failures).joined(separator: "\n"))
        }
        self.init(report: analyzer.report, warnings: warnings, failures: failures)
    }
}
