import Model
import TestSupport
import Testing

@testable import LogAnalysis

/// A log gives the same report, however it was collected and saved.
struct SavedLogTests {
    private static let expected = SampleLog.report(SampleLog.json)

    @Test("The plain log has two requests and two events")
    func plain() {
        let report = Self.expected
        #expect(
            report.combined.texts == [
                "Txn leases kube-system fd00::8 1 1s402ms 950", "List pods shop 10.0.0.7 1 602ms 5000022",
            ])
        #expect(report.lines == 9 && report.unreadable.isEmpty)
        #expect(report.slowRequests == 2 && report.largeRequests == 1)
        #expect(report.largest.map(\.key) == ["/registry/pods/shop/"])
        #expect(report.events.map(\.kind) == [.slowDisk, .leaderElected])
        #expect(report.events.first?.longest == .milliseconds(1250))
        #expect(report.from == Timestamp(SampleLog.time(0)) && report.to == Timestamp(SampleLog.time(4000)))
    }

    private func expectSame(_ report: LogReport, source: String = "etcd.log") {
        #expect(report.combined == Self.expected.combined)
        #expect(report.lines == Self.expected.lines && report.unreadable.isEmpty)
        #expect(report.events.map(\.time) == Self.expected.events.map(\.time))
        #expect(report.bySource.rows.map(\.names) == [[source]])
    }

    @Test(
        "A prefix changes only the source",
        arguments: [
            ("Jan 15 07:00:01 cp-1 etcd[812]: ", "cp-1"), ("Jän  5 07:00:01 cp-1 k3s[812]: ", "cp-1"),
            ("2027-01-15T08:00:01+0100 cp-1 etcd[812]: ", "cp-1"), ("Jan 15 07:00:01 cp-1 etcd: ", "cp-1"),
            ("2027-01-15T07:00:01.123456789Z ", "etcd.log"), ("2027-01-15T07:00:01.1+00:00 stderr F ", "etcd.log"),
            ("[pod/etcd-cp-1/etcd] ", "etcd-cp-1"), ("[pod/etcd-cp-1/etcd] 2027-01-15T07:00:01.1Z ", "etcd-cp-1"),
            ("orders-1 ", "orders-1"), ("\u{1B}[36metcd-2  | \u{1B}[0m", "etcd-2"), ("a.log:17:", "a.log"),
            ("17:", "etcd.log"), ("\u{FEFF}  ", "etcd.log"),
        ])
    func prefix(prefix: String, source: String) {
        expectSame(SampleLog.report(SampleLog.json.map { prefix + $0 }), source: source)
    }

    @Test("The parts of a container runtime are joined, also with a line of the other stream between them")
    func runtimeParts() {
        let head = "2027-01-15T07:00:01.1Z "
        var lines = SampleLog.json.flatMap { line in
            let parts = line.split(separator: " ", omittingEmptySubsequences: false)
            return parts.dropLast().map { "\(head)stderr P \($0) " } + ["\(head)stderr F \(parts.last ?? "")"]
        }
        lines.insert("\(head)stdout F ", at: 1)
        expectSame(SampleLog.report(lines))
        #expect(SampleLog.report(lines.dropLast()).unreadable == [.cut: 1])
    }

    @Test("Docker's and journald's JSON is unwrapped")
    func collectors() {
        func docker(_ text: String) -> String {
            let log = SampleLog.quoted(text).replacing("<", with: "\\u003c")
            return #"{"log":\#(log),"stream":"stderr","time":"2027-01-15T07:00:01.1Z"}"#
        }
        expectSame(SampleLog.report(SampleLog.json.map { docker($0 + "\n") }))
        let padding = String(repeating: " ", count: 16_384)
        expectSame(
            SampleLog.report(
                SampleLog.json.flatMap { [docker(padding + $0.prefix(50)), docker($0.dropFirst(50) + "\n")] }))
        let journal = SampleLog.json.map { #"{"MESSAGE":\#(SampleLog.quoted($0)),"_HOSTNAME":"cp-1"}"# }
        expectSame(SampleLog.report(journal), source: "cp-1")
    }

    @Test("The console format and sorted fields are read", arguments: ["\t", "    "])
    func console(gap: String) throws {
        let objects = try SampleLog.json.map { try #require(try Value(json: $0).members) }
        func json(_ fields: [(key: String, value: Value)]) -> String {
            "{" + fields.map { "\"\($0.key)\": \($0.value.json)" }.joined(separator: ", ") + "}"
        }
        let lines = objects.map { object in
            let head = ["ts", "level", "caller", "msg"]
            let fields = object.filter { !head.contains($0.key) }
            return (head.compactMap { object[$0]?.string } + (fields.isEmpty ? [] : [json(fields)]))
                .joined(separator: gap)
        }
        expectSame(SampleLog.report(lines))
        expectSame(SampleLog.report(objects.map { json($0.sorted { $0.key < $1.key }) }))
    }

    @Test("A byte-order mark, line ends and the size of chunks change nothing", arguments: [1, 7, Int.max])
    func lineEnds(chunk: Int) {
        let forms: [[UInt8]] = [
            [0xEF, 0xBB, 0xBF] + SampleLog.json.joined(separator: "\r\n").utf8,
            Array(SampleLog.json.joined(separator: "\r").utf8),
        ]
        for bytes in forms { expectSame(SampleLog.report(bytes, chunk: chunk)) }
    }

    @Test("A line that is cut at any place is counted, and gives no request")
    func cut() {
        let line = Array(SampleLog.json[2].utf8)
        let report = SampleLog.report((1..<line.count).flatMap { line[..<$0] + [0x0A] })
        #expect(report.unreadable.values.reduce(0, +) == Int64(line.count - 1))
        #expect(report.requests.count == 0)
        #expect(report.firstUnreadable == LogReport.Position(file: "etcd.log", line: 1))
    }

    @Test("Damaged lines are all counted, whatever their bytes are")
    func damaged() {
        var random = TestSeed.generator()
        let marks = Array(#"\"{}[]:<9 u"#.utf8) + [0, 0x1B, 0xFF]
        let lines = (SampleLog.json + MessageTests.text).map { Array($0.utf8) }
        let bytes = (0..<3000).flatMap { number -> [UInt8] in
            var line = lines[number % lines.count]
            for _ in 0..<3 {
                let mark = marks[Int.random(in: marks.indices, using: &random)]
                let run = [UInt8](repeating: mark, count: mark == 0x39 ? 20 : 1)
                line.insert(contentsOf: run, at: Int.random(in: 5..<line.count, using: &random))
            }
            return line + [0x0A]
        }
        let report = SampleLog.report(bytes)
        #expect(report.lines == 3000 && report.unreadable[.cut, default: 0] > 0 && report.requests.count > 0)
    }
}
