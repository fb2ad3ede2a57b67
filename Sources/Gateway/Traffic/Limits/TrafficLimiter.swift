public import Model

/// Applies the rules of traffic policies to requests: each passes, waits or is rejected.
///
/// Clients retry a rejected request at once or report an error, so requests wait first, in queues that are fair between
/// clients. A rule that only observes is treated as if it were enforced too, but never hides an enforced one. All times
/// are monotonic nanoseconds that the caller provides. A request that passes at once allocates nothing.
public final class TrafficLimiter {
    /// A number of waiting requests and their size.
    private struct Load {
        var calls: Int = 0
        var bytes: Int = 0

        func fits(_ size: Int, in limit: Load) -> Bool { calls < limit.calls && bytes + size <= limit.bytes }
    }

    /// Beyond these limits, a request that would have to wait is rejected.
    private static let clientLimit: Load = Load(calls: 2048, bytes: 8 << 20)
    private static let totalLimit: Load = Load(calls: 16384, bytes: 32 << 20)
    /// The least time between two searches for requests that have waited too long.
    private static let sweepInterval: Int64 = 20_000_000

    private var rules: [LimitRule] = []
    private var enforced: [LimitRule] = []
    private var matcher: RuleMatcher = RuleMatcher()
    private var serial: UInt64 = 0
    private var waiting: [UInt64: WaitingRequest] = [:]
    private var loads: [UInt64: Load] = [:]
    private var total: Load = Load()
    /// The buckets that have a queue, and the next one that `poll` tries.
    private var queues: [LimitBucket] = []
    private var nextQueue: Int = 0
    /// Requests in no queue, about which `poll` decides again; the oldest is last.
    private var undecided: [WaitingRequest] = []
    private var nextSweep: Int64 = .max
    private var nextPoll: Int64 = .max

    /// Creates a limiter without rules.
    public init() {}

    /// The part of its quota that the fullest member uses, in percent; nil if it is unknown.
    public var quotaUsedPercent: Double? {
        get { matcher.quotaUsed }
        set { matcher.quotaUsed = newValue }
    }

    /// Replaces the rules; unchanged ones keep their buckets and counts, and waiting requests get the new ones.
    public func configure(_ limits: GatewayLimits, now: Int64) {
        let former = rules
        rules = limits.rules.enumerated()
            .sorted { ($1.element.rule.priority, $0.offset) < ($0.element.rule.priority, $1.offset) }
            .map { _, definition in
                former.first { $0.definition.rule.name == definition.rule.name && $0.adopt(definition, now: now) }
                    ?? LimitRule(definition, now: now)
            }
        enforced = rules.filter(\.isEnforced)
        if !rules.elementsEqual(former, by: ===) { reconsider(Array(waiting.values)) }
        nextPoll = now
    }

    /// Decides about a request that has arrived whole; `timeout` is the time that its client allows.
    public func admit(
        _ request: RequestSummary, from client: TrafficClient, call: UInt64, timeout: Int64?, now: Int64
    ) -> LimitVerdict {
        guard !rules.isEmpty else { return .pass(LimitTicket()) }
        serial += 1
        matcher.request.read(request)
        let match = matcher.match(enforced, client: client, now: now)
        guard let (rule, bucket) = obstacle(to: match, turn: nil, now: now) else {
            return .pass(ticket(for: request, match, client: client, timeout: timeout, now: now))
        }
        guard rule.patience(at: bucket, timeout: timeout) > 0, total.fits(request.bytes, in: Self.totalLimit),
            loads[client.id, default: Load()].fits(request.bytes, in: Self.clientLimit)
        else {
            rule.countMatch()
            rule.countRejection(of: client)
            return .reject
        }
        let waiter = WaitingRequest(
            request, from: client, call: call, serial: serial, timeout: timeout, rule: rule, now: now)
        waiting[call] = waiter
        count(waiter, 1)
        enqueue(waiter, at: bucket, now: now)
        return .wait
    }

    /// When `poll` can next release a request; nil if none waits.
    public func nextDeadline() -> Int64? { waiting.isEmpty || nextPoll == .max ? nil : nextPoll }

    /// The next request whose wait has ended; call it until it returns nil.
    public func poll(now: Int64) -> LimitRelease? {
        guard now >= nextPoll else { return nil }
        while nextQueue < queues.count {
            let bucket = queues[nextQueue]
            while bucket.isOpen(now: now), let waiter = bucket.queue.next() {
                waiter.bucket = nil
                if let release = decide(waiter, turn: bucket, now: now) { return release }
            }
            nextQueue += 1
        }
        if now >= nextSweep {
            reconsider(waiting.values.filter { $0.deadline <= now })
            let earliest = waiting.values.lazy.map(\.deadline).filter { $0 > now }.min() ?? .max
            nextSweep = max(earliest, now + Self.sweepInterval)
        }
        while let waiter = undecided.popLast() {
            guard waiting[waiter.call] === waiter else { continue }
            if let release = decide(waiter, turn: nil, now: now) { return release }
        }
        for bucket in queues where bucket.queue.isEmpty { bucket.isListed = false }
        queues.removeAll { !$0.isListed }
        nextQueue = 0
        nextPoll = queues.reduce(nextSweep) { min($0, $1.opening(now: now)) }
        return nil
    }

    /// Forgets a waiting request whose client has left.
    public func cancel(call: UInt64) {
        guard let waiter = waiting[call] else { return }
        waiter.rule.countMatch()
        waiter.rule.countDelay(of: waiter.client)
        forget(waiter)
    }

    /// Ends a request that has passed; `answer` is nil if the call did not succeed.
    public func finish(_ ticket: LimitTicket, answer: AnswerSummary?, now: Int64) {
        guard ticket.serial != 0 else { return }
        let cost = answer.map { AnswerCosts.Cost(keys: $0.count, bytes: $0.bytes, latency: now - ticket.start) }
        if let cost, let subject = ticket.subject { matcher.memory.record(cost, of: subject, now: now) }
        settle(ticket.enforced, of: ticket, cost: cost, now: now)
        settle(ticket.observed, of: ticket, cost: cost, now: now)
    }

    /// The counts of all rules, by priority.
    public func report(now: Int64) -> [TrafficRuleCount] {
        var counts: [ObjectIdentifier: Int] = [:]
        for waiter in waiting.values { counts[ObjectIdentifier(waiter.rule), default: 0] += 1 }
        return rules.map {
            $0.report(waiting: counts[ObjectIdentifier($0)] ?? 0, quotaUsed: quotaUsedPercent, now: now)
        }
    }

    /// The bucket that a request must wait for; `turn` is the one whose queue it has just left.
    private func obstacle(to match: RuleMatcher.Match, turn: LimitBucket?, now: Int64) -> (LimitRule, LimitBucket)? {
        if let rule = match.rule, !rule.limitsNothing {
            let bucket = rule.bucket(match.key, now: now)
            guard bucket === turn || bucket.queue.isEmpty, bucket.isOpen(now: now) else { return (rule, bucket) }
        }
        if let rule = match.suspect {
            let bucket = rule.unknownRanges
            guard turn != nil || bucket.queue.isEmpty, bucket.isOpen(now: now) else { return (rule, bucket) }
        }
        return nil
    }

    /// Lets the request pass that the matcher has read.
    private func ticket(
        for request: RequestSummary, _ match: RuleMatcher.Match, client: TrafficClient, timeout: Int64?, now: Int64
    ) -> LimitTicket {
        var ticket = LimitTicket(serial: serial, start: now, client: client.id, subject: match.subject)
        let flight = LimitBucket.Flight(serial: serial, start: now)
        ticket.enforced = charge(match, flight, bytes: request.bytes)
        _ = match.suspect?.unknownRanges.take(flight, requestBytes: 0)
        guard enforced.count < rules.count else { return ticket }

        var imagined = matcher.match(rules, client: client, now: now)
        ticket.subject = ticket.subject ?? imagined.subject
        if imagined.suspect?.isEnforced == true { imagined.suspect = nil }
        if imagined.rule?.isEnforced == true { imagined.rule = nil }
        if let rule = imagined.rule {
            let bucket = rule.bucket(imagined.key, now: now)
            let wait = bucket.imaginedWait(now: now)
            if wait > rule.patience(at: bucket, timeout: timeout) {
                rule.countMatch()
                rule.countRejection(of: client)
                return ticket
            }
            if wait > 0 { rule.countDelay(of: client) }
        }
        ticket.observed = charge(imagined, flight, bytes: request.bytes)
        return ticket
    }

    private func charge(_ match: RuleMatcher.Match, _ flight: LimitBucket.Flight, bytes: Int) -> LimitTicket.Charge {
        var charge = LimitTicket.Charge(
            suspect: match.suspect, suspectKey: match.suspectKey, isPresumed: match.suspect === match.rule)
        guard let rule = match.rule else { return charge }
        rule.countMatch()
        guard !rule.limitsNothing else { return charge }
        let bucket = rule.bucket(match.key, now: flight.start)
        (charge.bucket, charge.advance) = (bucket, bucket.take(flight, requestBytes: bytes))
        return charge
    }

    private func settle(_ charge: LimitTicket.Charge, of ticket: LimitTicket, cost: AnswerCosts.Cost?, now: Int64) {
        if let bucket = charge.bucket {
            bucket.settle(serial: ticket.serial, advance: charge.advance, answerBytes: cost?.bytes, now: now)
            if bucket.isListed { nextPoll = min(nextPoll, now) }
        }
        guard let rule = charge.suspect else { return }
        rule.unknownRanges.settle(serial: ticket.serial, advance: 0, answerBytes: nil, now: now)
        if rule.unknownRanges.isListed { nextPoll = min(nextPoll, now) }
        // A client whose scans always end in its timeout never gets a count.
        let isMet = cost.map(rule.isMet) ?? (charge.isPresumed || now - ticket.start >= 100_000_000)
        rule.note(scanner: ticket.client, isOne: isMet)
        guard isMet, !charge.isPresumed else { return }
        rule.countMatch()
        rule.bucket(charge.suspectKey, now: now).charge(requests: 1, bytes: cost?.bytes ?? 0, now: now)
    }

    /// Chooses the rule of a waiting request again, because answers and rules can have changed; nil if it waits on.
    private func decide(_ waiter: WaitingRequest, turn: LimitBucket?, now: Int64) -> LimitRelease? {
        let verdict = waiter.withSummary { request -> LimitVerdict in
            matcher.request.read(request)
            let match = matcher.match(enforced, client: waiter.client, now: now)
            guard let (rule, bucket) = obstacle(to: match, turn: turn, now: now) else {
                serial += 1
                // A small range that only waited for its turn among the unknown ones was not limited by any rule.
                if let rule = match.rule, !rule.limitsNothing { rule.countDelay(of: waiter.client) }
                return .pass(ticket(for: request, match, client: waiter.client, timeout: waiter.timeout, now: now))
            }
            waiter.rule = rule
            guard now - waiter.arrival >= rule.patience(at: bucket, timeout: waiter.timeout) else {
                enqueue(waiter, at: bucket, now: now)
                return .wait
            }
            rule.countMatch()
            rule.countRejection(of: waiter.client)
            return .reject
        }
        if case .wait = verdict { return nil }
        forget(waiter)
        return LimitRelease(call: waiter.call, verdict: verdict, waited: now - waiter.arrival)
    }

    private func enqueue(_ waiter: WaitingRequest, at bucket: LimitBucket, now: Int64) {
        waiter.deadline = waiter.arrival + waiter.rule.patience(at: bucket, timeout: waiter.timeout)
        waiter.bucket = bucket
        bucket.queue.append(waiter)
        if !bucket.isListed { queues.append(bucket) }
        bucket.isListed = true
        nextSweep = min(nextSweep, max(waiter.deadline, now + Self.sweepInterval))
        nextPoll = min(nextPoll, nextSweep, bucket.opening(now: now))
    }

    /// Takes requests out of their queues, so that `poll` decides about them again.
    private func reconsider(_ waiters: [WaitingRequest]) {
        for waiter in waiters.sorted(by: { $0.serial < $1.serial }) {
            guard let bucket = waiter.bucket else { continue }
            bucket.queue.remove(waiter)
            waiter.bucket = nil
            undecided.append(waiter)
        }
        undecided.sort { $0.serial > $1.serial }
    }

    private func forget(_ waiter: WaitingRequest) {
        waiter.bucket?.queue.remove(waiter)
        waiter.bucket = nil
        waiting[waiter.call] = nil
        count(waiter, -1)
    }

    private func count(_ waiter: WaitingRequest, _ sign: Int) {
        var load = loads[waiter.client.id] ?? Load()
        (load.calls, load.bytes) = (load.calls + sign, load.bytes + sign * waiter.bytes)
        (total.calls, total.bytes) = (total.calls + sign, total.bytes + sign * waiter.bytes)
        loads[waiter.client.id] = load.calls == 0 ? nil : load
    }
}
