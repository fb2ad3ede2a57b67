import Model
import TestSupport
import Testing
import Traffic

@Suite struct TrafficLimiterTests {
    private static func one(_ limits: String, _ rule: String = "") -> String {
        "'classes': [{'name': 'c', \(limits)}], 'rules': [{'name': 'r', 'class': 'c'\(rule.isEmpty ? "" : ", ")\(rule)}]"
    }

    private static let sample = """
        'classes': [{'name': 'normal', 'rate': 20}, {'name': 'strict', 'rate': 1, 'maxInFlight': 1}],
        'rules': [
          {'name': 'events', 'priority': 1, 'class': 'normal', 'prefix': '/registry/events/'},
          {'name': 'scans', 'priority': 5, 'class': 'strict', 'prefix': '/registry/events/', 'verbs': ['Range'],
           'when': {'scannedKeys': 1000}},
          {'name': 'full', 'priority': 8, 'class': 'strict', 'prefix': '/registry/events/',
           'when': {'quotaUsedPercent': 90}}]
        """

    @Test func requestsWaitUpToMaxWaitOrHalfOfTheirTimeAndAreThenRejected() throws {
        let desk = try LimiterDesk(Self.one("'rate': 2, 'burst': 2, 'maxWait': '1200ms'"))
        desk.send(.put("a"), times: 5)
        desk.send(.put("a"), timeout: .milliseconds(600))
        desk.wait(.seconds(9))
        #expect(
            desk.fates == [0, 0, 500, 1000].map { .passed(millisecond: $0) }
                + [.rejected(millisecond: 1200), .rejected(millisecond: 300)])
        let count = try desk.count("r")
        #expect((count.matched, count.delayed, count.rejected, count.lastClient) == (6, 2, 2, "10.0.0.1"))
        #expect(desk.limiter.nextDeadline() == nil)
    }

    @Test func clientsTakeTurnsAndEachHasABoundedQueue() throws {
        let desk = try LimiterDesk(Self.one("'rate': 10, 'burst': 1"))
        let flood = desk.send(.put("a"), times: 2100)
        let quiet = desk.send(.put("a"), times: 2, from: LimiterDesk.client(2))
        #expect(desk.waiting(flood) == 2048)
        desk.wait(.milliseconds(450))
        #expect(Array(desk.fates[quiet]) == [.passed(millisecond: 200), .passed(millisecond: 400)])
        let large = desk.send(.put("a", bytes: 1 << 20), times: 10, from: LimiterDesk.client(3))
        #expect(desk.waiting(large) == 7)
        for call in large { desk.limiter.cancel(call: UInt64(call)) }
        desk.wait(.seconds(6))
        #expect(desk.passed(large) == 0 && desk.waiting(flood) == 0)
    }

    @Test func rulesMatchTheOperationsInsideTransactionsAndAFullDatabaseAllowsDeletions() throws {
        let desk = try LimiterDesk(Self.sample)
        let key = "/registry/events/a/b"
        #expect(desk.rule(for: .update(key)) == "events")
        #expect(desk.rule(for: .update("/registry/pods/a/b")) == nil)
        desk.limiter.quotaUsedPercent = 90
        #expect(desk.rule(for: .update(key)) == "full")
        #expect(desk.rule(for: .txn([.range("x"), .txn([], else: [.put(key)])])) == "full")
        #expect(desk.rule(for: SampleRequest(method: .txn, message: [0x7b, 0x7c])) == "full")
        for request in [SampleRequest.removal(key), .delete(key), .range(key)] {
            #expect(desk.rule(for: request) == "events")
        }
        let reads = try LimiterDesk(Self.one("'rate': 99", "'verbs': ['Range']"))
        #expect(reads.rule(for: .update(key)) == nil)
        #expect(reads.rule(for: SampleRequest(method: .rangeStream, message: SampleRequest.list("/a/").message)) == "r")
    }

    @Test func whatKeepsClientsAndKubernetesAliveIsNeverLimited() throws {
        let desk = try LimiterDesk(Self.one("'rate': 99"))
        for method in [EtcdMethod.leaseKeepAlive, .leaseGrant, .compact, .status, .alarm, .watch, .memberList] {
            #expect(desk.rule(for: SampleRequest(method: method)) == nil)
        }
        let alive: [SampleRequest] = [
            .range("/registry/health"), .update("compact_rev_key"), .update("/registry/leases/kube-system/a"),
            .list("/registry/masterleases/"),
        ]
        let strict = try LimiterDesk(Self.one("'rate': 99") + ", 'exempt': []")
        for request in alive { #expect(desk.rule(for: request) == nil && strict.rule(for: request) == "r") }
        let disguised: [SampleRequest] = [
            .range("/registry/health", to: "\0"), .range("/registry/leases/", to: "/registry/z"),
            .txn([.put("/registry/leases/a"), .put("/registry/pods/a")]), .range("/registry/healthy"),
        ]
        for request in disguised { #expect(desk.rule(for: request) == "r") }
    }

    @Test func unknownRangesRunOneAtATimeAndTheirCountDecidesAboutTheNext() throws {
        let desk = try LimiterDesk(Self.sample)
        let lists = desk.send(.list("/registry/events/", limit: 1), times: 4)
        let small = desk.send(.list("/registry/events/a/"), times: 3, from: LimiterDesk.client(2))
        #expect(desk.passed(lists) == 1 && desk.passed(small) == 0)
        #expect(desk.passed(desk.send(.range("/registry/events/a/b"))) == 1)
        desk.answer(lists, count: 100_000)
        desk.answer(small, count: 3)
        #expect(desk.passed(lists) == 1 && desk.passed(small) == 3)
        desk.wait(.milliseconds(1500))
        #expect(desk.passed(lists) == 2)
        // The last page counts few keys, but shares its end with the first.
        desk.answer(lists, count: 5)
        #expect(desk.rule(for: .range("/registry/events/z", to: "/registry/events0", limit: 500)) == "scans")
    }

    @Test(arguments: [100_000, nil] as [Int64?]) func aClientCannotEscapeWithEverNewRanges(count: Int64?) throws {
        let desk = try LimiterDesk(Self.sample)
        for number in 0..<25 {
            desk.send(.range("/", to: "/z\(number)"))
            desk.wait(.milliseconds(200))
            desk.answer(desk.fates.indices, count: count)
        }
        #expect((4...7).contains(desk.passed(desk.fates.indices)))
    }

    @Test func bytesAreChargedAfterwardsAndAClientThatDoesNotReadLosesItsSlot() throws {
        let desk = try LimiterDesk(Self.one("'bytesPerSecond': '100k'"))
        desk.answer(desk.send(.list("/a/")), bytes: 250_000)
        let next = desk.send(.list("/a/"), times: 3)
        for (time, passed) in [(1400, 0), (200, 1), (2300, 1), (200, 2)] {
            desk.wait(.milliseconds(time))
            #expect(desk.passed(next) == passed)
        }
        let slots = try LimiterDesk(Self.one("'maxInFlight': 2, 'maxWait': '30s'"))
        slots.send(.range("a"), times: 4)
        slots.wait(.seconds(1))
        slots.answer(0..<1)
        slots.wait(.seconds(20))
        #expect(slots.fates == [0, 0, 1000, 10000].map { .passed(millisecond: $0) })
    }

    @Test func sizeAndLatencyAreThoseOfRecentAnswers() throws {
        let desk = try LimiterDesk(Self.one("'rate': 99", "'when': {'responseBytes': '1Ki', 'latency': '50ms'}"))
        for (key, bytes, time) in [("both", 2000, 60), ("large", 2000, 1), ("slow", 10, 60)] {
            let call = desk.send(.range(key))
            desk.wait(.milliseconds(time))
            desk.answer(call, bytes: bytes)
        }
        #expect(["both", "large", "slow", "new"].map { desk.rule(for: .range($0)) } == ["r", nil, nil, nil])
        for _ in 0..<2 {
            desk.wait(.seconds(31))
            #expect(desk.rule(for: .range("both")) == "r")
        }
        #expect(desk.rule(for: .range("both")) == nil)
    }

    @Test func prefixesAndClientsGetBucketsUpToALimit() throws {
        let desk = try LimiterDesk(Self.one("'rate': 1, 'maxWait': '0s'", "'bucketPer': {'prefixDepth': 2}"))
        let requests: [SampleRequest] = [
            .put("/e/a/1"), .put("/e/a/2/3"), .list("/e/a/"), .put("/e/b/1"), .range("/e/c/1", to: "/e0"),
            .range("/e/d/1", to: "/e0"),
        ]
        #expect(requests.map { desk.passed(desk.send($0)) } == [1, 0, 0, 1, 1, 0])
        for number in 0..<1100 { desk.send(.put("/f/\(number)/1")) }
        #expect(desk.passed(desk.fates.indices) == 1024 + 1)
        desk.wait(.seconds(2))
        #expect((0..<5).allSatisfy { desk.passed(desk.send(.put("/g/\($0)/1"))) == 1 })

        let selector = "'clients': {'users': ['u'], 'certificateNames': ['c'], 'networks': ['10.0.1.0/24']}"
        let clients = try LimiterDesk(Self.one("'rate': 1", "'bucketPer': {'client': true}, " + selector))
        let (user, other) = (LimiterDesk.client(1, user: "u"), LimiterDesk.client(1, user: "x", certificate: "u"))
        let named = [LimiterDesk.client(1, certificate: "u"), LimiterDesk.client(1, user: "x", certificate: "c")]
        let all = [user, LimiterDesk.client(256), other, LimiterDesk.client(512)] + named
        #expect(all.map { clients.passed(clients.send(.put("a"), times: 2, from: $0)) } == [1, 1, 2, 2, 1, 1])
    }

    @Test func aClassWithoutLimitsFreesOnlyRequestsThatStayInItsPrefix() throws {
        let desk = try LimiterDesk(
            """
            'classes': [{'name': 'free'}, {'name': 'c', 'rate': 99}],
            'rules': [{'name': 'all', 'class': 'c'}, {'name': 'vip', 'priority': 1, 'class': 'free', 'prefix': '/v/'}]
            """)
        let requests: [SampleRequest] = [.list("/v/"), .update("/v/a"), .list("/"), .txn([.put("/v/a"), .put("/w")])]
        #expect(requests.map { desk.rule(for: $0) } == ["vip", "vip", "all", "all"])
    }

    @Test func observingCountsWhatWouldBeLimitedAndHidesNoEnforcedRule() throws {
        let spec = Self.one("'rate': 2, 'burst': 2, 'maxWait': '1200ms'", "'priority': 9")
        let desk = try LimiterDesk(spec, mode: .observe)
        #expect(desk.passed(desk.send(.put("a"), times: 6)) == 6)
        let count = try desk.count("r")
        #expect((count.mode, count.matched, count.delayed, count.rejected) == (.observe, 6, 2, 2))
        desk.configure(
            try LimiterDesk.rules(spec, mode: .observe) + LimiterDesk.rules(Self.one("'rate': 1"), policy: "q"))
        #expect(desk.passed(desk.send(.put("a"), times: 6)) == 1)
    }

    @Test func aShareChangesTheRateAndAChangedRuleAppliesToWaitingRequests() throws {
        var rules = try LimiterDesk.rules(Self.one("'rate': 10, 'burst': 1, 'maxWait': '60s'"))
        let desk = try LimiterDesk(Self.one("'rate': 10, 'burst': 1, 'maxWait': '60s'"))
        let calls = desk.send(.put("a"), times: 50)
        desk.wait(.milliseconds(1001))
        rules[0].share = 0.2
        desk.configure(rules)
        desk.wait(.milliseconds(1001))
        #expect(desk.passed(calls) == 13)
        #expect(try desk.count("r").matched == 13 && desk.count("r").waiting == 37)
        desk.configure(try LimiterDesk.rules(Self.one("'rate': 10, 'burst': 5, 'maxWait': '60s'")))
        desk.wait(.zero)
        #expect(desk.passed(0..<18) == 18 && desk.passed(calls) == 18)
        desk.configure([])
        desk.wait(.zero)
        #expect(desk.passed(calls) == 50)
    }

    @Test func inAnyOrderOfEventsEachRequestIsReleasedOnce() throws {
        var random = TestSeed.generator()
        let desk = try LimiterDesk(Self.sample)
        let policies = [try LimiterDesk.rules(Self.sample), try LimiterDesk.rules(Self.one("'maxInFlight': 2"))]
        var cancelled: Set<Int> = []
        for _ in 0..<3000 {
            let number = Int.random(in: 0..<40, using: &random)
            let client = LimiterDesk.client(UInt32(number % 3))
            let recent = max(0, desk.fates.count - 1 - number)..<max(0, desk.fates.count - number)
            switch Int.random(in: 0..<100, using: &random) {
            case 0..<25: desk.send(.list("/registry/events/\(number)/"), from: client)
            case 25..<45: desk.send(.update("/registry/events/a/b"), from: client, timeout: .seconds(number))
            case 45..<80: desk.answer(recent, count: number % 7 == 0 ? nil : Int64(number * 50))
            case 80..<95: desk.wait(.milliseconds(number * 10))
            case 95: desk.configure(policies[number % 2])
            default:
                for call in recent where desk.fates[call] == .waiting {
                    desk.limiter.cancel(call: UInt64(call))
                    cancelled.insert(call)
                }
            }
        }
        desk.wait(.seconds(6))
        #expect(Set(desk.fates.indices.filter { desk.fates[$0] == .waiting }) == cancelled)
        #expect(desk.limiter.nextDeadline() == nil)
    }
}
