import Model

@testable import LogAnalysis

/// Lines in etcd's formats, all within one minute.
enum SampleLog {
    static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    /// A time in the minute, from its milliseconds.
    static func time(_ milliseconds: Int) -> String {
        (now - .seconds(3600) + .milliseconds(milliseconds)).text(fractionDigits: 6)
    }

    static func quoted(_ text: String) -> String { Value.string(text).json }

    static func zap(_ end: Int, _ message: String, _ fields: String = "") -> String {
        #"{"level":"warn","ts":"\#(time(end))","caller":"etcdserver/util.go:170","msg":"\#(message)""#
            + (fields.isEmpty ? "}" : ",\(fields)}")
    }

    static func apply(_ span: ClosedRange<Int>, _ request: String, prefix: String = "", size: Int = 20) -> String {
        zap(
            span.upperBound, "apply request took too long",
            #""took":"\#(span.count - 1)ms","expected-duration":"100ms","prefix":"\#(prefix)","#
                + #""request":\#(quoted(request)),"response":"range_response_count:6 size:\#(size)""#)
    }

    static func trace(_ span: ClosedRange<Int>, _ operation: String, _ detail: String, raft: Int = 0) -> String {
        let steps = raft == 0 ? "" : #""trace[7] 'process raft request'  (duration: \#(raft)ms)""#
        return zap(
            span.upperBound, "trace[7] \(operation)",
            #""detail":\#(quoted(detail)),"duration":"\#(span.count - 1)ms","start":"\#(time(span.lowerBound))","#
                + #""end":"\#(time(span.upperBound))","steps":[\#(steps)],"step_count":1"#)
    }

    static func stats(
        _ span: ClosedRange<Int>, _ method: String, _ request: String, from client: String = "10.0.0.7:40112",
        size: Int = 20
    ) -> String {
        zap(
            span.upperBound, "request stats",
            #""start time":"\#(time(span.lowerBound))","time spent":"\#(span.count - 1)ms","remote":"\#(client)","#
                + #""response type":"/etcdserverpb.\#(method)","request count":0,"request size":0,"response count":6,"#
                + #""response size":\#(size),"request content":\#(quoted(request))"#)
    }

    static let pods = #"key:"/registry/pods/shop/" range_end:"/registry/pods/shop0" "#

    static func update(_ key: String) -> String {
        #"compare:<target:MOD key:"\#(key)" mod_revision:4 > success:<request_put:<key:"\#(key)" value_size:900 >> "#
            + #"failure:<request_range:<key:"\#(key)" > >"#
    }

    /// A large list and a slow update with three lines each, a slow disk, and an election.
    static let json: [String] = [
        zap(0, "serving client traffic securely", #""address":"[::]:2379","note":"größer 𝄞""#),
        apply(1000...1600, pods, prefix: "read-only range ", size: 5_000_000),
        trace(
            1000...1601, "range",
            "{range_begin:/registry/pods/shop/; range_end:/registry/pods/shop0; response_count:6; }"),
        stats(1000...1602, "KV/Range", pods, size: 5_000_022),
        zap(3000, "slow fdatasync", #""took":"1.25s","expected-duration":"1s""#),
        apply(3000...3150, "header:<ID:9 > txn:<\(update("/registry/leases/kube-system/a"))>"),
        trace(1750...3151, "transaction", "{read_only:false; response_revision:5; }", raft: 1250),
        stats(1750...3152, "KV/Txn", update("/registry/leases/kube-system/a"), from: "[fd00::8]:5001", size: 950),
        zap(4000, "raft.node: a1 elected leader b2 at term 7"),
    ]

    static func report(_ bytes: [UInt8], chunk: Int = .max, _ options: LogAnalyzer.Options = .init()) -> LogReport {
        let analyzer = LogAnalyzer(options, now: now)
        analyzer.begin("etcd.log")
        var rest = bytes[...]
        while !rest.isEmpty {
            rest.prefix(chunk).withUnsafeBytes { analyzer.add($0) }
            rest = rest.dropFirst(chunk)
        }
        analyzer.end()
        return analyzer.report
    }

    static func report(_ lines: [String], _ options: LogAnalyzer.Options = .init()) -> LogReport {
        report(Array((lines.joined(separator: "\n") + "\n").utf8), options)
    }
}

extension RequestTable {
    /// The rows as `NAMES COUNT TIME BYTES`.
    var texts: [String] {
        rows.map { row in
            let names = row.names.map { $0.map { $0.isEmpty ? "-" : $0 } ?? "?" }
            let figures = ["\(row.figures.count)", row.figures.time.goText, row.figures.bytes.map { "\($0)" } ?? "?"]
            return (names + figures).joined(separator: " ")
        }
    }
}
