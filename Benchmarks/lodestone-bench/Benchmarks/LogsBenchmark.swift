import Glibc
import Model
import TestSupport

/// The slow requests of a large log: `lodestone logs analyze` beside the filter that people write for `jq`.
struct LogsBenchmark {
    let options: BenchOptions

    init(_ options: BenchOptions) { self.options = options }

    private static let jq: String = "/usr/bin/jq"
    /// `jq` only selects one message and two of its fields; sorting and adding them would take more time.
    private static let filter = #"select(.msg == "apply request took too long") | [.took, .request] | @tsv"#

    /// Runs it and returns a table; `--keys` is the number of requests, and the default gives 1 GB.
    func run() async throws -> String {
        guard access(Self.jq, X_OK) == 0 else { throw BenchError("jq is not installed; run `apt install jq`") }
        let file = "\(options.directory)/etcd-\(uniqueName()).log"
        defer { removeTree(file) }
        let requests = options.givenKeys ?? 800_000
        guard let stream = fopen(file, "w") else { throw BenchError("\(file) cannot be created") }
        let isWritten = (0..<requests).allSatisfy { fputs(Self.lines($0), stream) >= 0 }
        guard fclose(stream) == 0, isWritten else { throw BenchError("\(file) cannot be written") }
        let size = try Database.mebibytes(file)
        func contender(_ name: String, _ command: [String]) -> Contest.Contender {
            let command = MeasuredCommand(command: command, work: size)
            return Contest.Contender(name: name) { _ in try await command.run(in: options.directory) }
        }
        let contest = Contest(
            unit: "MiB",
            contenders: [
                contender("`lodestone logs analyze`", [options.lodestone, "logs", "analyze", file]),
                contender("`jq`, one message and two fields", [Self.jq, "-r", Self.filter, file]),
            ])
        let table = try await contest.run(rounds: options.rounds, options).table
        return "A log of \(Text.fixed(size, 0)) MiB with \(requests) slow requests, in the page cache.\n\n\(table.text)"
    }

    /// The three lines of etcd 3.5 for a list or an update; 100 requests begin in a second.
    private static func lines(_ number: Int) -> String {
        let milliseconds = 300 + number % 700
        let end = Timestamp(secondsSinceEpoch: 1_800_000_000) + .milliseconds(number * 10)
        let (from, to) = ((end - .milliseconds(milliseconds)).text(fractionDigits: 6), end.text(fractionDigits: 6))
        let took = "\(milliseconds).000\(number % 9)ms"
        let place =
            "/registry/\(["pods", "events", "configmaps", "secrets", "leases"][number % 5])/team-\(number % 499)"
        let isList = number.isMultiple(of: 2)
        let key = #"key:\"\#(place)/object-\#(number)\""#
        let request =
            isList
            ? #"key:\"\#(place)/\" range_end:\"\#(place)0\" limit:500 "#
            : "compare:<target:MOD \(key) mod_revision:\(number) > success:<request_put:<\(key) value_size:900 >> failure:<>"
        let detail = isList ? "range_begin:\(place)/; range_end:\(place)0; response_count:500" : "read_only:false"
        let size = isList ? number % 4000 * 1000 : 40
        let head = #"{"level":"warn","ts":"\#(to)","caller":"etcdserver/util.go:170","msg":"#
        return """
            \(head)"apply request took too long","took":"\(took)","expected-duration":"100ms",\
            "prefix":"\(isList ? "read-only range " : "")",\
            "request":"\(isList ? request : "header:<ID:\(number) > txn:<\(request)>")","response":"size:\(size)"}
            \(head)"trace[\(number)] \(isList ? "range" : "transaction")","detail":"{\(detail); response_revision:\(number); }",\
            "duration":"\(took)","start":"\(from)","end":"\(to)",\
            "steps":["trace[\(number)] 'range keys from bolt db'  (duration: \(took))"],"step_count":1}
            \(head)"request stats","start time":"\(from)","time spent":"\(took)","remote":"10.0.0.\(number % 3):40112",\
            "response type":"/etcdserverpb.KV/\(isList ? "Range" : "Txn")","request count":0,"request size":54,\
            "response count":500,"response size":\(size),"request content":"\(request)"}

            """
    }
}
