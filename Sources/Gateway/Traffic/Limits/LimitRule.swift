import Model

/// A rule in an instance of a gateway: which requests it matches, its buckets and its counts.
final class LimitRule {
    /// The most buckets of a rule; further prefixes and clients share one.
    static let mostBuckets: Int = 1024
    /// How long a request waits at least for its turn among the unknown ranges, most of which are small.
    private static let unknownRangeWait: Int64 = 5_000_000_000
    private static let demandPeriod: Int64 = 5_000_000_000

    private(set) var definition: GatewayRule
    let isEnforced: Bool
    let limitsNothing: Bool
    let usesAnswers: Bool
    let verbs: UInt32
    /// The bucket through which ranges of unknown size pass.
    let unknownRanges: LimitBucket
    /// The clients whose last unknown range met the conditions; their next one is assumed to meet them too.
    private(set) var scanners: Set<UInt64> = []

    private let prefix: UnsafeRawBufferPointer
    private let exemptsKubernetes: Bool
    private let selectsClients: Bool
    private let quota: Double?
    private let maxWait: Int64
    private let when: TrafficConditions
    private let bucketPer: TrafficBuckets
    private var allowance: LimitBucket.Allowance
    private let shared: LimitBucket
    private var buckets: [UInt64: LimitBucket] = [:]
    private var nextCleaning: Int64
    private var (matched, delayed, rejected): (Int64, Int64, Int64) = (0, 0, 0)
    private var lastClient: TrafficClient?
    /// The number of matched requests at the start of the last two periods.
    private var marks: (former: (time: Int64, matched: Int64), present: (time: Int64, matched: Int64))

    init(_ definition: GatewayRule, now: Int64) {
        self.definition = definition
        let rule = definition.rule
        isEnforced = definition.mode == .enforce
        allowance = LimitBucket.Allowance(definition.limits, share: definition.share)
        limitsNothing = allowance.limitsNothing
        usesAnswers = rule.when.usesAnswers
        // The stored configuration is not validated as a policy is.
        verbs = rule.matchedVerbs.filter(TrafficRule.limitedVerbs.contains).reduce(0) { $0 | LimitedRequest.bit($1) }
        let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: rule.prefix.utf8.count, alignment: 1)
        bytes.copyBytes(from: rule.prefix.utf8)
        prefix = UnsafeRawBufferPointer(bytes)
        exemptsKubernetes = definition.exempt.contains(.kubernetes)
        selectsClients = !rule.clients.isEmpty
        quota = rule.when.quotaUsedPercent.map(Double.init)
        maxWait = definition.limits.maxWait.nanoseconds
        when = rule.when
        bucketPer = rule.bucketPer
        shared = LimitBucket(allowance, now: now)
        unknownRanges = LimitBucket(.unknownRanges, now: now)
        nextCleaning = now
        marks = ((now, 0), (now, 0))
    }

    deinit { prefix.deallocate() }

    /// Takes a definition that differs only in share and generation, and keeps buckets and counts; otherwise false.
    func adopt(_ new: GatewayRule, now: Int64) -> Bool {
        var same = new
        (same.share, same.generation) = (definition.share, definition.generation)
        guard same == definition else { return false }
        definition = new
        allowance = LimitBucket.Allowance(new.limits, share: new.share)
        shared.allow(allowance, now: now)
        for bucket in buckets.values { bucket.allow(allowance, now: now) }
        return true
    }

    /// The key of the request's bucket; nil if the rule does not match, whatever recent answers were.
    func bucketKey(for request: borrowing LimitedRequest, from client: TrafficClient, quotaUsed: Double?) -> UInt64? {
        if let quota, quotaUsed ?? 0 < quota { return nil }
        guard let keys = matchingKeys(of: request), !selectsClients || selects(client) else { return nil }
        guard bucketPer.client || bucketPer.prefixDepth != nil else { return 0 }
        var hash = ByteHash()
        hash.add(keys)
        if bucketPer.client { hash.add(client.id) }
        return hash.value | 1
    }

    /// Whether an answer of this cost meets the conditions.
    func isMet(by cost: AnswerCosts.Cost) -> Bool {
        cost.keys > when.scannedKeys ?? -1 && cost.bytes > when.responseBytes?.bytes ?? -1
            && cost.latency > when.latency?.nanoseconds ?? -1
    }

    func bucket(_ key: UInt64, now: Int64) -> LimitBucket {
        guard key != 0 else { return shared }
        if let bucket = buckets[key] { return bucket }
        if buckets.count >= Self.mostBuckets, now >= nextCleaning {
            nextCleaning = now + 1_000_000_000
            buckets = buckets.filter { !$0.value.isIdle(now: now) }
        }
        guard buckets.count < Self.mostBuckets else { return shared }
        let bucket = LimitBucket(allowance, now: now)
        buckets[key] = bucket
        return bucket
    }

    /// The longest wait for a bucket; the other half of a call's time is left for etcd.
    func patience(at bucket: LimitBucket, timeout: Int64?) -> Int64 {
        min(bucket === unknownRanges ? max(maxWait, Self.unknownRangeWait) : maxWait, (timeout ?? .max) / 2)
    }

    /// Remembers whether the last unknown range of a client met the conditions.
    func note(scanner client: UInt64, isOne: Bool) {
        if !isOne {
            scanners.remove(client)
        } else {
            if scanners.count >= Self.mostBuckets { scanners.removeFirst() }
            scanners.insert(client)
        }
    }

    func countMatch() { matched += 1 }

    func countDelay(of client: TrafficClient) { (delayed, lastClient) = (delayed + 1, client) }

    func countRejection(of client: TrafficClient) { (rejected, lastClient) = (rejected + 1, client) }

    func report(waiting: Int, quotaUsed: Double?, now: Int64) -> TrafficRuleCount {
        if now - marks.present.time >= Self.demandPeriod { marks = (marks.present, (now, matched)) }
        var count = TrafficRuleCount()
        (count.policy, count.generation, count.rule) = (definition.policy, definition.generation, definition.rule.name)
        (count.mode, count.share) = (definition.mode, definition.share)
        (count.matched, count.delayed, count.rejected, count.waiting) = (matched, delayed, rejected, Int64(waiting))
        count.demand = Double(matched - marks.former.matched) / max(1, Double(now - marks.former.time) / 1e9)
        count.lacksQuota = quota != nil && quotaUsed == nil
        if let lastClient {
            let address = lastClient.address.description
            count.lastClient = lastClient.name == address ? address : "\(lastClient.name) at \(address)"
        }
        return count
    }

    /// The prefix that selects the bucket, which can be empty; nil if the rule matches no key of the request.
    private func matchingKeys(of request: borrowing LimitedRequest) -> UnsafeRawBufferPointer? {
        if request.hasUnknownKeys { return prefix.isEmpty || !limitsNothing ? .nothing : nil }
        if request.operations.isEmpty { return prefix.isEmpty ? .nothing : nil }
        let takesAll = verbs & request.verbs & LimitedRequest.bit(.txn) != 0
        if limitsNothing {
            // Otherwise a list of all keys would be free, because it includes the prefix.
            let isCovered = request.operations.allSatisfy { operation in
                operation.lies(within: prefix) && (takesAll || verbs & LimitedRequest.bit(operation.verb) != 0)
            }
            return isCovered ? .nothing : nil
        }
        for index in request.operations.indices where request.operations[index].touches(prefix: prefix) {
            let operation = request.operations[index]
            guard takesAll || verbs & LimitedRequest.bit(operation.verb) != 0 else { continue }
            if quota != nil, operation.verb == .deleteRange { continue }
            if exemptsKubernetes, operation.keepsKubernetesAlive { continue }
            return bucketPer.prefixDepth.map { operation.sharedPrefix(depth: $0) } ?? .nothing
        }
        return nil
    }

    private func selects(_ client: TrafficClient) -> Bool {
        let clients = definition.rule.clients
        // As in etcd, the name of the certificate is the user unless a token names another.
        return clients.users.contains(client.user.isEmpty ? client.certificateName : client.user)
            || clients.certificateNames.contains(client.certificateName)
            || clients.networks.contains { $0.contains(client.address) }
    }
}
