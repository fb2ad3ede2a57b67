import Etcd
import Model
import Testing
import Transport

@testable import Inspectors
@testable import Traffic

/// What a meter reports about calls, with a set clock.
struct TrafficMeterTests {
    /// A meter with its clock.
    private final class Desk {
        static let start: Timestamp = Timestamp(secondsSinceEpoch: 1_800_000_000)
        let meter: TrafficMeter
        var now: Int64

        init(at second: Int64 = 0) {
            now = second * 1_000_000_000
            meter = TrafficMeter(now: now, time: Self.start + .seconds(second))
        }

        var time: Timestamp { Self.start + .nanoseconds(now) }
        var report: TrafficReport { meter.report(now: now, time: time) }

        func pass(_ seconds: Int64) {
            now += seconds * 1_000_000_000
            meter.tick(now: now, time: time)
        }

        func call(
            _ request: SampleRequest, by client: TrafficClient = alice, answer bytes: [UInt8] = [],
            code: GRPCCode = .ok,
            takes milliseconds: Int64 = 0
        ) {
            var answer = AnswerSummary(request.method)
            if !bytes.isEmpty { SampleRequest.framed(bytes).withUnsafeBytes { answer.read($0) } }
            request.summarized { summary in
                let ticket = meter.began(summary, from: client, now: now - milliseconds * 1_000_000)
                meter.ended(ticket, summary, from: client, answer: answer, code: code, member: "m0", now: now)
            }
        }

        /// The prefixes with a read, where `*` marks those that cover longer ones.
        var read: Set<String> {
            let all = meter.reads(adding: nil, time: time).prefixes.filter { $0.read != nil }
            return Set(all.map { "\($0.prefix)\($0.isWide ? "*" : "")" })
        }
    }

    private static let alice: TrafficClient = TrafficClient(user: "alice", address: TrafficAddress(ipv4: 0x0A00_0001))
    private static let bob: TrafficClient = TrafficClient(address: TrafficAddress(ipv4: 0x0A00_0002))

    @Test(
        "Gateways and checks count the same methods as reads, also those that stream", arguments: EtcdMethod.allCases
    )
    func reads(method: EtcdMethod) {
        let desk = Desk()
        desk.call(
            SampleRequest(method: method, message: method.verb == .range ? SampleRequest.list("/a/").message : []))
        let isRead = ReadJudge.ranges.labels["grpc_method"]?.contains(method.name) == true
        #expect(isRead == [.range, .rangeStream].contains(method) && isRead == (method.verb == .range))
        #expect(desk.meter.reads(adding: nil, time: desk.time).ranges == (isRead ? 1 : 0))
        let type = method.shape == .unary ? "unary" : method.shape == .serverStream ? "server_stream" : "bidi_stream"
        #expect(SkewCheck.requests.labels["grpc_type"]?.contains(type) == (method.shape != .bidirectional))
    }

    @Test("Few large lists outrank many small requests, and all tables agree")
    func tables() throws {
        let desk = Desk()
        desk.pass(4)
        for _ in 0..<400 { desk.call(.update("/registry/pods/default/a")) }
        desk.call(.range("/registry/pods/default/b"), code: .unavailable, takes: 5)
        let answer = SampleRequest.rangeAnswer(keys: 20, count: 100_000, valueBytes: 60_000)
        for _ in 0..<4 { desk.call(.list("/registry/events/"), by: Self.bob, answer: answer, takes: 300) }
        let report = desk.report
        #expect(report.clients.map(\.name) == ["10.0.0.2", "alice"])
        let bob = try #require(report.clients.first)
        #expect(bob.perSecond.requests == 1 && bob.perSecond.scannedKeys == 100_000 && bob.perSecond.latency == 0.3)
        #expect(bob.heavyVerb == .range && bob.heavyPrefix == "/registry/events/" && bob.calls == 0)
        #expect(
            report.resources.map { "\($0.verb.rawValue) \($0.key) \($0.client)" } == [
                "Range /registry/events/ 10.0.0.2", "Put /registry/pods/ alice", "Range /registry/pods/ alice",
            ])
        // The read in the failure branch of an update is none.
        #expect(report.readKeys.map(\.key) == ["/registry/events/", "/registry/pods/default/b"])
        #expect(report.writtenKeys.map(\.perSecond.requests) == [100])
        #expect(report.members.map(\.perSecond) == [report.perSecond])
        #expect(report.slowRequests.count == 4 && report.largeRequests == report.slowRequests)
        let ranges = try #require(report.totals.first)
        #expect(ranges.requests == 5 && ranges.unavailable == 1 && ranges.latencies == [0, 0, 1, 0, 0, 4, 0, 0])
        let twice = try #require(TrafficReport(merging: [report, report]))
        #expect(twice.clients.map(\.perSecond.requests) == [2, 200.5] && twice.totals.first?.requests == 10)
        #expect(twice.writtenKeys.map(\.perSecond.requests) == [200] && twice.slowRequests.count == 8)
        for _ in 0..<3 { desk.pass(5) }
        #expect(desk.report.perSecond.requests == 0 && desk.report.readKeys.isEmpty)
        #expect(desk.report.totals == report.totals)
    }

    @Test("A flood of lists is first before any of them is answered, and small lists that wait are none")
    func waitingLists() {
        let desk = Desk()
        for _ in 0..<1000 { desk.call(.range("/a/b/c")) }
        SampleRequest.list("/a/").summarized { list in
            for _ in 0..<8 { _ = desk.meter.began(list, from: Self.bob, now: desk.now) }
        }
        desk.call(.list("/small/"), answer: SampleRequest.rangeAnswer(keys: 3, count: 3))
        SampleRequest.list("/small/").summarized { list in
            for _ in 0..<30 { _ = desk.meter.began(list, from: Self.alice, now: desk.now) }
        }
        #expect(desk.report.clients.map(\.lists) == [8, 0] && desk.report.clients.map(\.calls) == [8, 30])
    }

    @Test("A hot key and a busy client stay in the tables while many others pass, and no count is too high")
    func churn() {
        let desk = Desk()
        for number in 0..<3000 {
            let other = TrafficClient(address: TrafficAddress(ipv4: UInt32(number)))
            desk.call(.range("/p\(number)/q/\(number)"), by: other)
            if number % 10 == 0 { desk.call(.range("/hot/key")) }
        }
        let report = desk.report
        #expect(report.readKeys.first?.key == "/hot/key" && report.readKeys.first?.perSecond.requests == 300)
        #expect(report.clients.first?.name == "alice" && report.clients.count <= 40)
        #expect(report.readKeys.count == 20 && report.readKeys.dropFirst().allSatisfy { $0.perSecond.requests == 1 })
    }

    @Test("Names are printable and short, and neither values nor passwords are kept")
    func foreignText() {
        let desk = Desk()
        let client = TrafficClient(user: "\u{1B}[2J\nroot", address: TrafficAddress(ipv4: 1))
        let put = SampleRequest(.put) {
            $0.bytes(1, [0x2F, 0xFF, 0x07, 0x2F, 0x61])
            $0.string(2, "SECRET")
        }
        desk.call(put, by: client, takes: 500)
        desk.call(SampleRequest(.authenticate) { $0.string(2, "SECRET") }, by: client, takes: 500)
        desk.call(.range("a" + String(repeating: "é", count: 50_000)), by: client)
        let report = desk.report
        #expect(
            report.clients.map(\.name) == [#"\x1b[2J\x0aroot"#] && report.writtenKeys.map(\.key) == [#"/\xff\x07/a"#])
        #expect(report.readKeys.map(\.key) == ["a" + String(repeating: "é", count: 99) + "…"])
        var instance = GatewayReport()
        instance.traffic = report
        #expect(report.slowRequests.count == 2)
        #expect(!String(decoding: instance.encoded.jsonBytes, as: UTF8.self).contains("SECRET"))
        var configuration = GatewayConfiguration()
        (configuration.gateway, configuration.instance) = ("team/front", "1a-2b-3")
        let metrics = String(decoding: GatewayMetrics.text(of: instance, configuration), as: UTF8.self)
        let labels = #"namespace="team",gateway="front",replica="3",verb="Put""#
        #expect(metrics.contains("lodestone_gateway_requests_total{\(labels)} 1\n"))
        #expect(metrics.contains("lodestone_gateway_request_duration_seconds_bucket{\(labels),le=\"1.024\"} 1\n"))
        #expect(!metrics.contains("root") && !metrics.contains("xff"))
    }

    @Test("A flood does not become usual within half an hour, but within hours")
    func usual() throws {
        let desk = Desk()
        var stream = MeteredStream()
        func run(minutes: Int, mebibytesPerSecond: Int) throws -> (recent: Double, usual: Double) {
            for _ in 0..<minutes {
                desk.meter.sent((mebibytesPerSecond * 60) << 20, .watch, on: &stream, to: Self.bob, member: "m0")
                desk.pass(60)
            }
            let client = try #require(desk.report.clients.first)
            return (client.recent.bytes / 1_048_576, client.usual.bytes / 1_048_576)
        }
        _ = try run(minutes: 9, mebibytesPerSecond: 1)
        #expect(!desk.report.knowsUsual)
        #expect(try run(minutes: 2, mebibytesPerSecond: 1).usual == 1 && desk.report.knowsUsual)
        let flood = try run(minutes: 30, mebibytesPerSecond: 20)
        #expect(flood.recent == 20 && flood.usual < 1.5)
        #expect(try run(minutes: 300, mebibytesPerSecond: 20).usual > 4)
    }

    @Test(
        "A read marks the prefixes of the keyspace report that it covers",
        arguments: [
            (.range("/registry/pods/default/a"), ["/registry/pods/"]),
            (.list("/registry/pods/default/"), ["/registry/pods/*"]),
            (.range("/registry/pods/default/a\0", to: "/registry/pods0"), ["/registry/pods/*"]),
            (.range("/registry/po", to: "/registry/pp"), ["/registry/po*", "/registry/"]),
            (.list("/app/"), ["/app/*"]), (.range("/a/x/", to: "/c/"), ["/*", ""]), (.range("\0", to: "\0"), ["*"]),
            (.txn([.range("/a/b/c"), .put("/d/e/f"), .range("/g/h/i")]), ["/a/b/", "/g/h/"]),
            (.update("/app/b/c"), ["/app/b/"]), (.update("/registry/pods/default/a"), []), (.put("/a/b/c"), []),
            (flagged("/app/b/c", 8), ["/app/b/"]), (flagged("/registry/pods/a", 8), []), (flagged("/app/b/c", 9), []),
        ] as [(SampleRequest, [String])])
    func reads(request: SampleRequest, expected: [String]) {
        let desk = Desk()
        desk.call(request)
        #expect(desk.read == Set(expected))
    }

    @Test("A prefix is watched until its stream ends, and gets the bytes of its events")
    func watches() {
        let desk = Desk()
        var stream = MeteredStream()
        let create = SampleRequest(.watch) { $0.bytes(1, SampleRequest.list("/registry/pods/").message) }
        create.summarized { desk.meter.received($0, on: &stream, from: Self.bob, member: "m0", now: desk.now) }
        desk.pass(1000)
        desk.meter.sent(5_000_000, .watch, on: &stream, to: Self.bob, member: "m0")
        #expect(desk.report.resources.map(\.key) == ["/registry/pods/"] && desk.read.isEmpty)
        #expect(desk.meter.reads(adding: nil, time: desk.time).prefixes.map(\.watched) == [desk.time])
        desk.meter.closed(&stream, now: desk.now)
        desk.pass(50)
        #expect(desk.meter.reads(adding: nil, time: desk.time).prefixes.map(\.watched) == [desk.time - .seconds(50)])
    }

    @Test("The record continues after a short break, but not after a long one or after it has lost a prefix")
    func gaps() {
        let first = Desk()
        first.call(.range("/a/b/c"))
        first.pass(1000)
        var stored = first.meter.reads(adding: nil, time: first.time)
        for (second, since) in [(1500, 0), (1700, 1700)] as [(Int64, Int64)] {
            let next = Desk(at: second)
            #expect(next.meter.reads(adding: stored, time: next.time).since == Desk.start + .seconds(since))
            #expect(next.read == ["/a/b/"])
        }
        // The reads of another instance say nothing about the gaps of this one.
        let other = Desk(at: 1001)
        stored.since = nil
        #expect(other.meter.reads(adding: stored, time: other.time).since == other.time)
        for number in 0..<5000 { first.call(.range("/p\(number)/q/r")) }
        #expect(first.meter.reads(adding: nil, time: first.time).since == first.time)
    }

    /// A read of only the names (field 8) or the number (field 9) of keys.
    private static func flagged(_ key: String, _ field: Int) -> SampleRequest {
        SampleRequest(.range) {
            $0.string(1, key)
            $0.bool(field, true)
        }
    }
}
