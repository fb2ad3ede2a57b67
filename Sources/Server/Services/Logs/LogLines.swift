import Model

/// The lines of one member's log, each with its time.
struct LogLines {
    /// A line without its end.
    struct Line: Equatable {
        var time: Timestamp
        var bytes: ArraySlice<UInt8>
    }

    /// The last line of the log, while its end is missing.
    private var rest: [UInt8] = []
    /// The time of lines without one, such as those of a stack: that of the line before.
    private var time = Timestamp(secondsSinceEpoch: 0)

    /// Adds bytes of the log, and returns the lines that are complete now.
    mutating func add(_ bytes: [UInt8]) -> [Line] {
        rest += bytes
        guard let end = rest.lastIndex(of: UInt8(ascii: "\n")) else { return [] }
        let lines = rest[..<end].split(separator: UInt8(ascii: "\n"))
        rest.removeSubrange(...end)
        return lines.map { line in
            time = Self.time(of: line) ?? time
            return Line(time: time, bytes: line)
        }
    }

    /// The time in a line of etcd: `{"level":"info","ts":"2026-12-22T05:08:24.992Z",...`.
    ///
    /// A line of a gateway begins with its time.
    static func time(of line: ArraySlice<UInt8>) -> Timestamp? {
        if line.first == UInt8(ascii: "2") {
            return Timestamp(String(decoding: line.prefix(40).prefix { $0 != UInt8(ascii: " ") }, as: UTF8.self))
        }
        let mark = Array("\"ts\":\"".utf8)
        // The time is the second field, so that a text in a later field is never taken for it.
        let head = line.prefix(80)
        guard head.count > mark.count else { return nil }
        for start in head.startIndex...(head.endIndex - mark.count) where head[start...].starts(with: mark) {
            let text = line[(start + mark.count)...].prefix(40).prefix { $0 != UInt8(ascii: "\"") }
            return Timestamp(String(decoding: text, as: UTF8.self))
        }
        return nil
    }

    /// Sorts the lines of several members by time; the lines of one member keep their order.
    static func merged(_ logs: [(member: String, lines: [Line])]) -> [(member: String, line: Line)] {
        let all = logs.flatMap { log in log.lines.map { (member: log.member, line: $0) } }
        // The sort is stable only together with the position.
        return all.enumerated().sorted { ($0.element.line.time, $0.offset) < ($1.element.line.time, $1.offset) }
            .map(\.element)
    }
}
