import Model

/// Chooses the rule for a request.
struct RuleMatcher {
    struct Match {
        /// The rule that applies, and the key of its bucket.
        var rule: LimitRule?
        var key: UInt64 = 0
        /// The rule with the highest priority whose conditions depend on an unknown range.
        var suspect: LimitRule?
        var suspectKey: UInt64 = 0
        /// The name under which the answer is remembered; nil if no rule needs it.
        var subject: AnswerCosts.Subject?
    }

    /// The part of its quota that the fullest member uses; while it is unknown, rules about it do not match.
    var quotaUsed: Double?
    var memory: AnswerCosts = AnswerCosts()
    var request: LimitedRequest = LimitedRequest()

    /// The first rule that matches the request that was last read.
    func match(_ rules: [LimitRule], client: TrafficClient, now: Int64) -> Match {
        var match = Match()
        for rule in rules where rule.verbs & request.verbs != 0 {
            guard let key = rule.bucketKey(for: request, from: client, quotaUsed: quotaUsed) else { continue }
            if rule.usesAnswers, !meetsConditions(of: rule, key: key, client: client, &match, now: now) { continue }
            (match.rule, match.key) = (rule, key)
            break
        }
        return match
    }

    private func meetsConditions(
        of rule: LimitRule, key: UInt64, client: TrafficClient, _ match: inout Match, now: Int64
    ) -> Bool {
        if request.hasUnknownKeys { return !rule.limitsNothing }
        // Single keys that cannot meet the conditions need no memory.
        let most = AnswerCosts.Cost(keys: Int64(request.operations.count), bytes: .max, latency: .max)
        guard request.hasRange || rule.isMet(by: most) else { return false }
        let subject = match.subject ?? request.subject
        if request.isMeasurable { match.subject = subject }
        if let cost = memory.cost(of: subject, now: now) { return rule.isMet(by: cost) }
        guard request.hasRange, match.suspect == nil, !rule.limitsNothing else { return false }
        (match.suspect, match.suspectKey) = (rule, key)
        return rule.scanners.contains(client.id)
    }
}
