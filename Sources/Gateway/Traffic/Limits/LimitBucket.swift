import Model

/// One token bucket, with its running requests and those that wait for it; times are monotonic nanoseconds.
final class LimitBucket {
    /// What one instance of a gateway allows for a bucket.
    struct Allowance: Equatable {
        /// Requests per second.
        var rate: Double?
        var burst: Double = 1
        var inFlight: Int?
        var bytesPerSecond: Double?
        /// The time after which a running request is no longer counted, so that a client that does not read its answer
        /// cannot block the others.
        var longestFlight: Int64 = 10_000_000_000

        var limitsNothing: Bool { rate == nil && inFlight == nil && bytesPerSecond == nil }

        /// The allowance for ranges of unknown size: one at a time.
        static let unknownRanges: Allowance = Allowance(inFlight: 1, longestFlight: 2_000_000_000)
    }

    /// A request that the bucket has let pass.
    struct Flight {
        let serial: UInt64
        let start: Int64
    }

    /// The longest time for which a bucket stays closed because of earlier requests, in seconds.
    private static let longestDebt: Double = 60

    var queue: FairQueue = FairQueue()
    /// Whether the limiter lists the bucket among those with a queue.
    var isListed: Bool = false
    private var allowance: Allowance
    private var tokens: Double
    private var bytes: Double
    private var refilled: Int64
    private var flights: [Flight] = []
    /// The size of the last answer; a request is charged that much until its own answer is known.
    private var expectedBytes: Int = 0

    init(_ allowance: Allowance, now: Int64) {
        self.allowance = allowance
        tokens = allowance.burst
        bytes = allowance.bytesPerSecond ?? 0
        refilled = now
    }

    /// Uses another share of the limits from now on.
    func allow(_ new: Allowance, now: Int64) {
        refill(now)
        allowance = new
    }

    /// The earliest time at which a request can pass, unless a running one ends before.
    func opening(now: Int64) -> Int64 {
        refill(now)
        var time = now + Int64((debt * 1e9).rounded(.up))
        if isFull, let oldest = flights.first { time = max(time, oldest.start + allowance.longestFlight) }
        return time
    }

    func isOpen(now: Int64) -> Bool { opening(now: now) <= now }

    /// Whether a new bucket would behave in the same way.
    func isIdle(now: Int64) -> Bool {
        refill(now)
        return queue.isEmpty && flights.isEmpty && tokens >= allowance.burst && bytes >= allowance.bytesPerSecond ?? 0
    }

    /// Lets a request pass, and returns the bytes that it is charged in advance.
    func take(_ flight: Flight, requestBytes: Int) -> Int {
        if allowance.inFlight != nil, flights.count < 4096 { flights.append(flight) }
        charge(requests: 1, bytes: requestBytes + expectedBytes, now: flight.start)
        return expectedBytes
    }

    /// Ends a request, and corrects its advance; without an answer, the advance stays.
    func settle(serial: UInt64, advance: Int, answerBytes: Int?, now: Int64) {
        if let index = flights.firstIndex(where: { $0.serial == serial }) { flights.remove(at: index) }
        guard let answerBytes, allowance.bytesPerSecond != nil else { return }
        expectedBytes = answerBytes
        charge(requests: 0, bytes: answerBytes - advance, now: now)
    }

    /// Takes tokens, also those that the bucket does not have yet.
    func charge(requests: Double, bytes count: Int, now: Int64) {
        refill(now)
        if let rate = allowance.rate { tokens = max(tokens - requests, -rate * Self.longestDebt) }
        if let rate = allowance.bytesPerSecond {
            bytes = min(max(bytes - Double(count), -rate * Self.longestDebt), rate)
        }
    }

    /// How long a request would wait if the earlier ones had waited; 1 if only running requests are in its way.
    func imaginedWait(now: Int64) -> Int64 {
        refill(now)
        return max(Int64((debt * 1e9).rounded(.up)), isFull ? 1 : 0)
    }

    private var isFull: Bool { flights.count >= allowance.inFlight ?? .max }

    /// The seconds until there is a whole token and no debt of bytes.
    private var debt: Double {
        var seconds: Double = 0
        // Rounding must not keep a bucket closed at the time that it has named.
        if let rate = allowance.rate, tokens < 1 - 1e-6 { seconds = (1 - tokens) / rate }
        if let rate = allowance.bytesPerSecond, bytes < -1e-3 { seconds = max(seconds, -bytes / rate) }
        return seconds
    }

    private func refill(_ now: Int64) {
        guard now > refilled else { return }
        let seconds = Double(now - refilled) / 1e9
        refilled = now
        if let rate = allowance.rate { tokens = min(allowance.burst, tokens + rate * seconds) }
        if let rate = allowance.bytesPerSecond { bytes = min(rate, bytes + rate * seconds) }
        while let oldest = flights.first, now - oldest.start >= allowance.longestFlight { flights.removeFirst() }
    }
}

extension LimitBucket.Allowance {
    /// The share of a class that one instance gets; it always allows one request.
    init(_ limits: TrafficClass, share: Double) {
        self.init()
        rate = limits.rate.map { $0 * share }
        burst = max(1, (limits.burst.map(Double.init) ?? limits.rate ?? 1) * share)
        inFlight = limits.maxInFlight.map { max(1, Int((Double($0) * share).rounded())) }
        bytesPerSecond = limits.bytesPerSecond.map { Double($0.bytes) * share }
    }
}
