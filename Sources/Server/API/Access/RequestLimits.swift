import Synchronization
import System

/// The limits on requests to the API.
///
/// The defaults are far above the needs of people and their tools: one client can apply a fleet of a thousand clusters
/// without delay.
public struct RequestLimitOptions: Sendable {
    /// The largest average number of requests per second from one user.
    public var requestsPerSecond = 500
    /// The largest number of requests that one user may send at once.
    public var burst = 1_000
    /// The largest number of requests per second without a user from one address; ten times as many at once.
    public var publicRequestsPerSecond = 50
    /// The largest number of failed authentications per second from one address; thirty times as many at once.
    public var failuresPerSecond = 1
    /// The largest number of requests in progress, without open watches.
    public var concurrentRequests = 512
    /// The largest number of requests in progress for one user.
    public var concurrentRequestsPerUser = 256
    /// The largest number of reads of records that are prepared at once; others wait.
    public var concurrentReads = 4

    public init() {}
}

/// Enforces ``RequestLimitOptions``.
final class RequestLimits: Sendable {
    private struct Current {
        var all = 0
        var byUser: [String: Int] = [:]
    }

    private let options: RequestLimitOptions
    private let users: TokenBuckets
    private let open: TokenBuckets
    private let dashboardFiles: TokenBuckets
    private let failures: TokenBuckets
    private let current = Mutex(Current())
    private let reads: Limiter
    private let sets: Limiter = Limiter(limit: 4)

    init(_ options: RequestLimitOptions) {
        self.options = options
        reads = Limiter(limit: max(options.concurrentReads, 1))
        users = TokenBuckets(rate: options.requestsPerSecond, burst: options.burst)
        open = TokenBuckets(
            rate: options.publicRequestsPerSecond, burst: options.publicRequestsPerSecond * 10)
        let fileRate: Int = options.publicRequestsPerSecond * DashboardFile.all.count
        dashboardFiles = TokenBuckets(rate: fileRate, burst: fileRate * 10)
        failures = TokenBuckets(rate: options.failuresPerSecond, burst: options.failuresPerSecond * 30)
    }

    /// Runs a read of records when it is its turn, so that many requests for a long list need little memory.
    ///
    /// A read only uses the store and the processor, so more of them at once would not be faster.
    ///
    /// - Throws: the errors of `body`; `.serviceUnavailable` if the client left while it waited.
    func reading<Result>(_ body: () async throws(APIStatus) -> Result) async throws(APIStatus) -> Result {
        if await reads.wait() {
            defer { reads.release() }
            if !Task.isCancelled { return try await body() }
        }
        throw .clientLeft
    }

    /// Applies a set of manifests when it is its turn, one at a time for each user, because a set needs much memory.
    ///
    /// - Throws: the errors of `body`; `.serviceUnavailable` if the client left while it waited.
    func applying<Result>(
        for user: String, _ body: () async throws(APIStatus) -> Result
    ) async throws(APIStatus) -> Result {
        guard await sets.wait(user) else { throw .clientLeft }
        defer { sets.release(user) }
        return try await body()
    }

    /// Counts a request of a user.
    ///
    /// - Throws: `.tooManyRequests`.
    func countRequest(of user: String) throws(APIStatus) {
        guard let seconds = users.take(user) else { return }
        throw .tooMany("user \"\(user)\" sends more than \(options.requestsPerSecond) requests per second", seconds)
    }

    /// Counts a request without a user.
    ///
    /// - Throws: `.tooManyRequests`.
    func countPublicRequest(from network: String) throws(APIStatus) {
        guard let seconds = open.take(network) else { return }
        throw .tooMany(
            "this address sends more than \(options.publicRequestsPerSecond) requests per second", seconds)
    }

    /// Counts a request for a file of the dashboard; all its files together count as one request without a user.
    ///
    /// - Throws: `.tooManyRequests`.
    func countDashboardFile(for network: String) throws(APIStatus) {
        guard let seconds = dashboardFiles.take(network) else { return }
        throw .tooMany(
            "this address loads the dashboard more than \(options.publicRequestsPerSecond) times per second", seconds)
    }

    /// Counts a failed authentication, and returns the refusal to send.
    func countFailure(from network: String, _ refusal: APIStatus) -> APIStatus {
        guard let seconds = failures.take(network) else { return refusal }
        return .tooMany("too many failed authentications from this address", seconds)
    }

    /// Runs `body` for a user, unless too many requests are in progress.
    ///
    /// - Throws: `.tooManyRequests`, and the errors of `body`.
    func working<Result>(
        for user: String, _ body: () async throws(APIStatus) -> Result
    ) async throws(APIStatus) -> Result {
        let problem = current.withLock { current -> String? in
            guard current.all < options.concurrentRequests else {
                return "the server has too many requests in progress"
            }
            let own = current.byUser[user] ?? 0
            guard own < options.concurrentRequestsPerUser else {
                return "user \"\(user)\" has too many requests in progress"
            }
            current.all += 1
            current.byUser[user] = own + 1
            return nil
        }
        if let problem { throw .tooMany(problem, 1) }
        defer {
            current.withLock { current in
                current.all -= 1
                let own = (current.byUser[user] ?? 1) - 1
                current.byUser[user] = own > 0 ? own : nil
            }
        }
        return try await body()
    }
}
