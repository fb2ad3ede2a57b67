import Model
import Testing

@testable import LogAnalysis

/// Which lines are one request or one event, and the limits of the tables.
struct CountingTests {
    private typealias Log = SampleLog

    private static let (first, second) = (Log.update("/registry/pods/a/x"), Log.update("/registry/secrets/b/x"))

    private static let cases: [(name: String, lines: [String], rows: [String])] = [
        (
            "mixed lines of two transactions",
            [
                Log.trace(0...500, "transaction", "{}", raft: 499), Log.trace(10...520, "transaction", "{}", raft: 509),
                Log.stats(0...521, "KV/Txn", first), Log.stats(10...522, "KV/Txn", second),
            ], ["Txn pods a 10.0.0.7 1 521ms 20", "Txn secrets b 10.0.0.7 1 512ms 20"]
        ),
        (
            "a transaction that waited behind one from another member",
            [Log.apply(20...220, "header:<ID:9 > txn:<\(first)>"), Log.trace(0...221, "transaction", "{}", raft: 220)],
            ["Txn ? ? ? 1 221ms ?", "Txn pods a ? 1 200ms 920"]
        ),
        (
            "the same list twice, the first too short for a client",
            [
                Log.apply(0...200, Log.pods, prefix: "read-only range "),
                Log.apply(100...600, Log.pods, prefix: "read-only range "), Log.stats(100...601, "KV/Range", Log.pods),
            ], ["List pods shop 10.0.0.7 1 501ms 20", "List pods shop ? 1 200ms 20"]
        ),
        (
            "reads of two keys at the same time",
            [
                Log.apply(0...400, #"key:"/a/b/1""#, prefix: "read-only range "),
                Log.stats(0...401, "KV/Range", #"key:"/a/b/2""#),
            ], ["Get /a/b/ - 10.0.0.7 1 401ms 20", "Get /a/b/ - ? 1 400ms 20"]
        ),
        (
            "the same list at two members",
            [
                "m0 " + Log.apply(0...400, Log.pods, prefix: "read-only range "),
                "m1 " + Log.stats(0...401, "KV/Range", Log.pods),
            ], ["List pods shop 10.0.0.7 1 401ms 20", "List pods shop ? 1 400ms 20"]
        ),
        (
            "a lease without a size, and a request below the limits",
            [Log.stats(0...400, "Lease/LeaseGrant", "", size: -1).replacing(#"size":0"#, with: #"size":-1"#)]
                + [Log.stats(0...5, "KV/Range", Log.pods), Log.trace(0...300, "linearizableReadLoop", "{}")],
            ["LeaseGrant ? ? 10.0.0.7 1 400ms ?"]
        ),
    ]

    @Test("The lines of one request count once, and those of two requests twice")
    func merging() {
        for test in Self.cases { #expect(Log.report(test.lines).combined.texts == test.rows, "\(test.name)") }
    }

    @Test("Options select the period, the limits, the order and the number of rows")
    func options() {
        var options = LogAnalyzer.Options()
        (options.order, options.rows, options.events) = (.bytes, 1, 1)
        var report = Log.report(Log.json, options)
        #expect(report.byResource.texts == ["pods 1 602ms 5000022"] && report.byResource.omittedRows == 1)
        #expect(report.events.map(\.kind) == [.leaderElected] && report.omittedEvents == 1)
        (options.since, options.until) = (Timestamp(Log.time(2000)), Timestamp(Log.time(3500)))
        report = Log.report(Log.json, options)
        #expect(report.byResource.texts == ["leases 1 1s402ms 950"] && report.eventCounts == [.slowDisk: 1])
        options.slow = .seconds(2)
        report = Log.report(Log.json, options)
        #expect(report.requests.count == 0 && report.otherRequests == 1)
    }

    @Test("Damaged times that are centuries apart do not overflow")
    func distantTimes() {
        let trace = Log.trace(0...500, "range", "{}").replacing(#""start":"2027"#, with: #""start":"1900"#)
        let lines = [trace, Log.stats(0...501, "KV/Range", Log.pods)].map { $0.replacing("2027-", with: "2199-") }
        #expect(Log.report(lines).requests.count == 1)
    }

    @Test("A full table says so, and loses no request")
    func overflow() {
        let count = RequestTables.mostNames + 50
        let lines = (0..<count).map { number in
            #"request "put:<key:\"/registry/pods/n\#(number)/x\" >" with result "" took too long (1s) to execute"#
        }
        let report = Log.report(lines)
        #expect(report.byNamespace.reachedLimit == RequestTables.mostNames)
        #expect(report.byNamespace.texts.first == "\(RequestTable.overflowName) 50 50s ?")
        #expect(report.byResource.reachedLimit == nil && report.byResource.rows.map(\.figures.count) == [Int64(count)])
    }

    @Test("Events are in time order; an election counts once, and repeated messages are one event")
    func events() {
        let report = Log.report([
            "m1 " + Log.zap(9000, "raft.node: b2 elected leader b2 at term 7"),
            "m0 " + Log.zap(1000, "slow fdatasync", #""took":"3s""#),
            "m0 " + Log.zap(5000, "slow fdatasync", #""took":"2s""#),
            "m0 " + Log.zap(8000, "raft.node: a1 lost leader c3 at term 7"),
            "m0 " + Log.zap(9001, "raft.node: a1 elected leader b2 at term 7"),
            "m0 " + Log.zap(70_000, "slow fdatasync", #""took":"4s""#),
        ])
        #expect(report.events.map(\.kind) == [.slowDisk, .leaderLost, .leaderElected, .slowDisk])
        #expect(report.events.map(\.count) == [2, 1, 1, 1] && report.events[0].longest == .seconds(3))
        #expect(report.events[2].leaderSource == "m1")
        #expect(report.eventCounts == [.slowDisk: 3, .leaderLost: 1, .leaderElected: 1])
    }

    @Test("The timeline keeps the newest events, and counts all")
    func manyEvents() {
        var (timeline, report) = (Timeline(), LogReport(slow: .zero, large: ByteCount(0)))
        let count = 2 * Timeline.capacity + 5
        for term in 1...Int64(count) {
            timeline.add(EventLine(kind: .leaderElected, leader: 1, term: term), at: term, source: 0)
        }
        timeline.fill(&report, count: 2) { _ in nil }
        #expect(report.events.map(\.term) == [Int64(count - 1), Int64(count)] && report.omittedEvents == count - 2)
    }
}
