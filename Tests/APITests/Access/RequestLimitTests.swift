@testable import API
import Model
import Synchronization
import TestSupport
import Testing
import Transport

/// What the reads of a test have done.
private final class ReadLog: Sendable {
    let state = Mutex((working: 0, most: 0, done: [Int]()))
}

/// The limits on requests.
@Suite(.timeLimit(.minutes(5)))
struct RequestLimitTests {
    @Test("A bucket gives its burst at once and then its rate, separately for each client")
    func buckets() {
        let buckets = TokenBuckets(rate: 10, burst: 3)
        let start = ContinuousClock.now
        for _ in 0..<3 { #expect(buckets.take("a", at: start) == nil) }
        #expect(buckets.take("a", at: start) == 1)
        #expect(buckets.take("b", at: start) == nil)
        #expect(buckets.take("a", at: start + .milliseconds(99)) == 1)
        #expect(buckets.take("a", at: start + .milliseconds(101)) == nil)
        #expect(buckets.take("a", at: start + .milliseconds(102)) == 1)
        let later = start + .seconds(100)
        for _ in 0..<3 { #expect(buckets.take("a", at: later) == nil) }
        #expect(buckets.take("a", at: later) == 1)
        let slow = TokenBuckets(rate: 1, burst: 1)
        #expect(slow.take("a", at: start) == nil && slow.take("a", at: start) == 1)
    }

    @Test("Beyond a limit all new clients share one bucket, so that they cannot fill the memory")
    func manyClients() {
        let buckets = TokenBuckets(rate: 1, burst: 1)
        let start = ContinuousClock.now
        for number in 0..<70_000 { _ = buckets.take("client-\(number)", at: start) }
        #expect(buckets.take("one more", at: start) != nil)
        // Full buckets are removed, so there is space again.
        #expect(buckets.take("one more", at: start + .seconds(10)) == nil)
    }

    @Test("A user with too many requests gets the time to wait, and other users are not affected")
    func rate() async throws {
        let api = try await APIFixture { options in
            options.limits.requestsPerSecond = 1
            options.limits.burst = 60
        }
        let vera = try await api.makeToken("vera", user: "vera", role: "viewer")
        let otto = try await api.makeToken("otto", user: "otto", role: "viewer")
        var refused: APIFixture.Answer?
        for _ in 0..<70 where refused == nil {
            let answer = try await api.call("GET", "/api", token: vera)
            if answer.status == 429 { refused = answer }
        }
        let answer = try #require(refused)
        #expect(answer.reason == "TooManyRequests" && answer.json[path: "details", "retryAfterSeconds"] == 1)
        #expect(answer.header("Retry-After") == "1")
        #expect(try await api.call("GET", "/api", token: otto).status == 200)
        #expect(try await api.call("GET", "/livez", token: vera).status == 200)
    }

    @Test("The defaults allow one client to apply a thousand clusters")
    func defaults() {
        let limits = RequestLimitOptions()
        #expect(limits.requestsPerSecond >= 400 && limits.burst >= 1_000)
        let buckets = TokenBuckets(rate: limits.requestsPerSecond, burst: limits.burst)
        let start = ContinuousClock.now
        // Three requests for each cluster, 400 a second.
        for number in 0..<3_000 {
            #expect(buckets.take("client", at: start + .microseconds(2_500 * number)) == nil)
        }
    }

    @Test("An address with too many failed authentications is limited; valid tokens from it still work")
    func failures() async throws {
        let api = try await APIFixture { $0.limits = RequestLimitOptions() }
        let here = HTTPServerClient(address: "10.0.0.1")
        var statuses: [Int] = []
        for _ in 0..<40 {
            statuses.append(try await api.call("GET", "/api", token: "wrong", client: here).status)
        }
        #expect(statuses.prefix(30).allSatisfy { $0 == 401 } && statuses.last == 429)
        #expect(try await api.call("GET", "/api", client: here).status == 200)
        #expect(
            try await api.call("GET", "/api", token: "wrong", client: HTTPServerClient(address: "10.0.0.2")).status
                == 401)
        // All addresses of one network share a limit.
        let one = HTTPServerClient(address: "2001:db8::1", network: "20010db800000000")
        let two = HTTPServerClient(address: "2001:db8::2", network: "20010db800000000")
        for _ in 0..<40 { _ = try await api.call("GET", "/api", token: "wrong", client: one) }
        #expect(try await api.call("GET", "/api", token: "wrong", client: two).status == 429)
    }

    @Test("Public paths have a limit for each address")
    func publicPaths() async throws {
        let api = try await APIFixture { $0.limits.publicRequestsPerSecond = 2 }
        let here = HTTPServerClient(address: "10.0.0.1")
        var statuses: [Int] = []
        for _ in 0..<25 { statuses.append(try await api.call("GET", "/version", token: nil, client: here).status) }
        #expect(statuses.prefix(20).allSatisfy { $0 == 200 } && statuses.last == 429)
        #expect(
            try await api.call("GET", "/version", token: nil, client: HTTPServerClient(address: "10.0.0.2")).status
                == 200)
    }

    @Test("A load of the dashboard counts as one public request, and leaves room for the login")
    func dashboardLoads() async throws {
        let api = try await APIFixture { $0.limits.publicRequestsPerSecond = 1 }
        var statuses: [Int] = []
        while statuses.last != 429, statuses.count < 100 * DashboardFile.all.count {
            statuses.append(try await api.call("GET", "/ui/app.js", token: nil).status)
        }
        #expect(statuses.count > 10 * DashboardFile.all.count && statuses.last == 429)
        #expect(try await api.call("GET", "/version", token: nil).status == 200)
    }

    @Test("Only a few reads work at once; the others wait in their order")
    func readTurns() async throws {
        var options = RequestLimitOptions()
        options.concurrentReads = 2
        let turns = RequestLimits(options)
        let (gate, open) = AsyncStream<Void>.makeStream()
        let log = ReadLog()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<6 {
                group.addTask {
                    try await turns.reading { @Sendable () async throws(APIStatus) in
                        log.state.withLock {
                            $0.working += 1
                            $0.most = max($0.most, $0.working)
                        }
                        for await _ in gate { break }
                        log.state.withLock {
                            $0.working -= 1
                            $0.done.append(number)
                        }
                    }
                }
            }
            try await eventually("two reads work") { log.state.withLock { $0.working } == 2 }
            open.finish()
            try await group.waitForAll()
        }
        #expect(log.state.withLock { $0.most } == 2)
        #expect(log.state.withLock { $0.done.sorted() } == Array(0..<6))
        // A turn is given back after an error, and a client that left gets none.
        for _ in 0..<3 {
            await #expect(throws: APIStatus.self) {
                try await turns.reading { () async throws(APIStatus) in throw .unknownPath }
            }
        }
        let left = Task {
            try await turns.reading { @Sendable () async throws(APIStatus) in log.state.withLock { $0.working = 9 } }
        }
        left.cancel()
        _ = await left.result
        #expect(try await turns.reading { () async throws(APIStatus) in 1 } == 1)
    }

    @Test("Simultaneous requests have a limit, in total and for each user; further requests are refused, not queued")
    func concurrency() async throws {
        let (gate, open) = AsyncStream<Void>.makeStream()
        let waiting = Mutex(0)
        let api = try await APIFixture { options in
            options.limits.concurrentRequests = 3
            options.limits.concurrentRequestsPerUser = 2
            options.findings = {
                waiting.withLock { $0 += 1 }
                for await _ in gate {}
                return []
            }
        }
        let users = try await ["a", "b"].asyncMap { try await api.makeToken($0, user: $0, role: "viewer") }
        try await withThrowingTaskGroup(of: Int.self) { group in
            for _ in 0..<2 { group.addTask { try await api.call("GET", "/findings", token: users[0]).status } }
            try await eventually("two requests are in progress") { waiting.withLock { $0 } == 2 }
            let third = try await api.call("GET", "/findings", token: users[0])
            #expect(third.status == 429 && third.message.contains("user \"a\" has too many requests in progress"))
            group.addTask { try await api.call("GET", "/findings", token: users[1]).status }
            try await eventually("three requests are in progress") { waiting.withLock { $0 } == 3 }
            let fourth = try await api.call("GET", "/findings", token: users[1])
            #expect(fourth.status == 429 && fourth.message.contains("the server has too many requests in progress"))
            #expect(try await api.call("GET", "/livez").status == 200)
            open.finish()
            for try await status in group { #expect(status == 200) }
        }
        #expect(try await api.call("GET", "/findings", token: users[0]).status == 200)
    }
}

extension Array {
    fileprivate func asyncMap<Result>(_ body: (Element) async throws -> Result) async rethrows -> [Result] {
        var results: [Result] = []
        for element in self { results.append(try await body(element)) }
        return results
    }
}
