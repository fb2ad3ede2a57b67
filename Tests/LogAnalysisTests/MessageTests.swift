import Model
import Testing

@testable import LogAnalysis

/// The messages of each version of etcd.
struct MessageTests {
    static let text: [String] = [
        "2027-01-15 07:00:00.000001 I | etcdmain: etcd Version: 3.4.23",
        #"2027-01-15 07:00:01.000000 W | etcdserver: read-only range request \#(SampleLog.quoted(SampleLog.pods)) "#
            + #"with result "range_response_count:6 size:2000000" took too long (1m2.5s) to execute"#,
        #"2027-01-15 07:00:02.000000 W | etcdserver: request "header:<ID:7 > put:<key:\"/app/a/b\" value_size:9 >" "#
            + #"with result "size:4" took too long (150ms) to execute"#,
        "2027-01-15 07:00:03.000000 W | wal: sync duration of 1.5s, expected less than 1s",
        "2027-01-15 07:00:04.000000 W | etcdserver: failed to send out heartbeat on time (exceeded the 100ms timeout "
            + "for 25.5µs, to b2)",
        "raft2027/01/15 07:00:05 INFO: raft.node: a1 changed leader from a1 to b2 at term 3",
    ]

    @Test("capnslog is read from a file, and from journald, which gets neither time nor package")
    func capnslog() {
        let journal = Self.text.enumerated().map { second, line in
            let message = line.contains(" | ") ? line.split(separator: ": ", maxSplits: 1)[1] : line[...]
            return "Jan 15 07:00:0\(second) cp-1 etcd[812]: \(message)"
        }
        for report in [SampleLog.report(Self.text), SampleLog.report(journal)] {
            #expect(report.combined.texts == ["List pods shop ? 1 1m2s500ms 2000000", "Put /app/a/ - ? 1 150ms 13"])
            #expect(report.events.map(\.kind) == [.memberStarted, .slowDisk, .lateHeartbeat, .leaderElected])
            #expect(report.events.map(\.longest) == [nil, .milliseconds(1500), .nanoseconds(25_500), nil])
            #expect(report.events.last?.leader == "b2" && report.events.last?.term == 3)
            #expect(report.events[1].time == Timestamp("2027-01-15T07:00:03Z") && report.unreadable.isEmpty)
        }
    }

    @Test("etcd 3.7 has the operation of a trace in a field, and writes requests with braces")
    func newest() {
        let request = #"header:<ID:7>  delete_range:{key:"/registry/events/shop/é\xff"}"#
        let report = SampleLog.report([
            SampleLog.apply(100...300, request),
            SampleLog.trace(0...301, "", "{key:/registry/events/shop/é\u{FFFD}; range_end:; deleted:1; }")
                .replacing(#""trace[7] ""#, with: #""trace","trace_id":7,"operation":"delete_range""#),
        ])
        #expect(report.combined.texts == ["Delete events shop ? 1 301ms 20"])
        #expect(report.slowest.map(\.key) == [#"/registry/events/shop/\xc3\xa9\xff"#])
    }

    @Test(
        "A request gets its verb, resource and namespace",
        arguments: [
            (#"key:"/registry/pods/shop/web""#, "Get pods shop"),
            (#"key:"/registry/pods/shop/web\000" range_end:"/registry/pods0" limit:500"#, "List pods -"),
            (#"key:"/registry/minions/" range_end:"/registry/minions0" count_only:true"#, "Count nodes -"),
            (#"key:"/registry/minions/node-1""#, "Get nodes -"), (#"key:"/registry/pods" limit:1"#, "Get pods -"),
            (#"key:"/registry/services/specs/shop/web""#, "Get services shop"),
            (#"key:"/registry/example.com/widgets/shop/w""#, "Get widgets.example.com shop"),
            (#"key:"/service/pg/members/" range_end:"/service/pg/members0""#, "List /service/pg/ -"),
            (#"key:"\000" range_end:"\000""#, #"List \x00 -"#), (#"key:"a\033[31m""#, #"Get a\x1b[31m -"#),
            (#"compare:<key:"compact_rev_key" version:3 > success:<> failure:<>"#, "Txn compact_rev_key -"),
        ])
    func names(request: String, expected: String) {
        let report = SampleLog.report([SampleLog.apply(0...200, request, prefix: "read-only range ")])
        #expect(report.combined.texts == ["\(expected) ? 1 200ms 20"])
    }

    private static let stacks = ["", "goroutine 1 [running]:", "main.main()", "\t/etcd/main.go:31 +0x1a"]
    private static let logged = SampleLog.zap(2000, "failed to open", #""error":"bad \"db\"","stacktrace":"main.main""#)

    private static let failedJob = [
        #"{"level":"panic","ts":"2027-01-15T07:00:02.0Z","msg":"execute job failed","job":"apply","panic":"bad entry"}"#,
        "panic: bad entry [recovered]", "\tpanic: execute job failed",
    ]

    @Test(
        "A crash is one event with its cause, in each format",
        arguments: [
            (["panic: bad entry"] + stacks, "bad entry"), (["fatal error: out of memory"] + stacks, "out of memory"),
            (["panic: bad entry [recovered]", "\tpanic: bad entry"] + stacks, "bad entry"),
            (
                [logged.replacing("warn", with: "panic"), "panic: failed to open"] + stacks,
                #"failed to open: bad "db""#
            ),
            ([String(logged.replacing("warn", with: "fatal").dropLast(5))], #"failed to open: bad "db""#),
            (["2027-01-15T07:00:02.000Z\tfatal\tetcdmain/etcd.go:204\tdiscovery failed"], "discovery failed"),
            (["2027-01-15 07:00:02.000000 C | mvcc: cannot open", "panic: cannot open"] + stacks, "cannot open"),
            (failedJob + stacks, "execute job failed: bad entry"),
            (["Jan 15 07:00:02 cp-1 k3s[8]: panic: bad entry"], "bad entry"),
            (["[pod/etcd-0/etcd] panic: bad entry"], "bad entry"), (["etcd-1  | panic: bad entry"], "bad entry"),
            (["2027-01-15T07:00:02.1Z stderr F panic: bad entry"], "bad entry"),
            (["2027-01-15T07:00:02.1Z panic: bad entry"], "bad entry"),
        ] as [([String], String)])
    func crash(lines: [String], cause: String) {
        let report = SampleLog.report([SampleLog.zap(1000, "starting an etcd server")] + lines)
        #expect(report.eventCounts == [.memberStarted: 1, .memberCrashed: 1] && report.unreadable.isEmpty)
        #expect(report.events.last?.cause == cause && report.events.last?.time != nil)
    }

    @Test("Each crash of a loop counts, and a panic of another program does not")
    func crashLoop() {
        let round = [Self.logged.replacing("warn", with: "panic"), "panic: failed to open"]
        #expect(SampleLog.report(round + round + round).events.map(\.count) == [3])
        #expect(SampleLog.report(["panic: a", "panic: a", "panic: b"]).events.map(\.count) == [2, 1])
        let others = [
            "Jan 15 07:00:02 cp-1 kubelet[9]: panic: x", "E0115 07:00:02.1 1 runtime.go:79] Observed a panic: x",
            SampleLog.zap(0, "panic: x"),
        ]
        #expect(SampleLog.report(others).events.isEmpty)
    }

    @Test("The token of a login is not in the report")
    func login() {
        let report = SampleLog.report([
            SampleLog.apply(0...200, "header:<ID:7 > authenticate:<name:u simple_token:Xyz>")
        ])
        #expect(report.combined.texts == ["Authenticate ? ? ? 1 200ms 20"])
        #expect(!"\(report)".contains("Xyz"))
    }

    @Test(
        "Times have several forms",
        arguments: [#""2027-01-15T15:00:00.5+0800""#, #""2027-01-15T01:30:00.500-05:30""#, "1799996400.5"])
    func times(time: String) {
        let report = SampleLog.report([#"{"level":"warn","ts":\#(time),"msg":"slow fdatasync","took":1.5}"#])
        #expect(report.events.map(\.time) == [Timestamp("2027-01-15T07:00:00.5Z")])
        #expect(report.events.map(\.longest) == [.milliseconds(1500)])
    }

    @Test("A time of syslog that would be in the future is of the year before; other programs' lines are counted")
    func syslog() {
        let report = SampleLog.report([
            "Dec 31 23:59:00 cp-1 etcd[1]: ready to serve client requests", "Dec 31 23:59:01 cp-1 systemd[1]: Started",
        ])
        #expect(report.from == Timestamp("2026-12-31T23:59:00Z") && report.unreadable == [.unknownFormat: 1])
    }
}
