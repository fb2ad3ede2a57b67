package import Model

/// Divides the rules of a gateway's policies among its instances, by their recent demand.
package enum TrafficShares {
    /// The most rules of one gateway, from all its policies.
    package static let mostRules: Int = 500

    /// The policies whose rules a gateway applies, by name; if they have too many rules, the oldest policies count.
    package static func accepted(_ policies: [EtcdTrafficPolicy], by gateway: String) -> [EtcdTrafficPolicy] {
        var room = mostRules
        let own = policies.filter { $0.spec.gatewayRef.name == gateway && $0.metadata.deletionTimestamp == nil }
        let oldestFirst = own.sorted { left, right in
            guard let first = left.metadata.creationTimestamp, let second = right.metadata.creationTimestamp,
                first != second
            else { return left.metadata.name < right.metadata.name }
            return first < second
        }
        let fitting = oldestFirst.filter { policy in
            guard policy.spec.rules.count <= room else { return false }
            room -= policy.spec.rules.count
            return true
        }
        return fitting.sorted { $0.metadata.name < $1.metadata.name }
    }

    /// The limits of each instance, by its number.
    ///
    /// - Parameters:
    ///   - policies: The accepted policies.
    ///   - instances: The numbers of all instances.
    ///   - counts: The last counts of the instances that answer.
    ///   - former: The limits that the instances were last given.
    /// - Returns: The same rules for each instance, with shares that add up to 1.
    package static func limits(
        of policies: [EtcdTrafficPolicy], for instances: [Int], counts: [Int: [TrafficRuleCount]],
        former: [Int: GatewayLimits]
    ) -> [Int: GatewayLimits] {
        var limits: [Int: GatewayLimits] = [:]
        for var rule in policies.flatMap(\.gatewayRules) {
            let (policy, name) = (rule.policy, rule.rule.name)
            let wanted = shares(
                of: rule, instances.map { counts[$0]?.first { $0.policy == policy && $0.rule == name } })
            let old = instances.compactMap { former[$0]?.rules.first { $0.policy == policy && $0.rule.name == name } }
            // Each change is a write to the disk of every instance.
            let stays =
                former.count == instances.count && old.count == instances.count
                && zip(old, wanted).allSatisfy { abs($0.share - $1) <= 0.2 * $1 }
            for (instance, share) in zip(instances, stays ? old.map(\.share) : wanted) {
                rule.share = share
                limits[instance, default: GatewayLimits()].rules.append(rule)
            }
        }
        return limits
    }

    /// Each instance asks for twice its demand, but at most for the whole rate: a flood does not outweigh the others.
    private static func shares(of rule: GatewayRule, _ counts: [TrafficRuleCount?]) -> [Double] {
        let demands = counts.map { 2 * max(0, $0?.demand ?? 0) }
        let hasOneBucket = rule.rule.bucketPer == TrafficBuckets()
        let rate = rule.limits.rate
        let whole = (hasOneBucket ? rate : nil) ?? max(rate ?? 1, demands.max() ?? 0)
        let weights = zip(counts, demands).map { count, demand in
            // Clients that wait cannot show their demand, and an idle instance needs a part for its first clients.
            (count?.waiting ?? 0 > 0 ? whole : min(demand, whole)) + whole / 10
        }
        let sum = weights.reduce(0, +)
        return weights.map { max(0.001, ($0 / sum * 1000).rounded() / 1000) }
    }
}
