package import Model

/// What the last pass over a gateway has seen of its policies.
package struct TrafficPolicyRound: Sendable {
    /// When the instances were called.
    package var time: Timestamp
    /// The versions of the policies that name the gateway, by their names.
    package var policies: [String: (uid: String, generation: Int64?)] = [:]
    /// The names of the policies that exceed the number of rules.
    package var excess: Set<String> = []
    /// The names of all instances, by their numbers.
    package var instances: [Int: String] = [:]
    /// The limits that the instances were given.
    package var limits: [Int: GatewayLimits] = [:]
    /// The counts of the instances that answered.
    package var counts: [Int: [TrafficRuleCount]] = [:]
    /// The quota that the members last showed; the record of an Imported cluster has none.
    package var quota: ByteCount?
    private let cluster: String

    /// Begins the round of a gateway with the policies of its namespace.
    package init(
        _ gateway: EtcdGateway, policies: [EtcdTrafficPolicy], observedQuota: ByteCount? = nil,
        after former: TrafficPolicyRound?, now: Timestamp
    ) {
        (time, cluster) = (now, gateway.clusterName)
        let accepted = TrafficShares.accepted(policies, by: gateway.metadata.name)
        for policy in policies where policy.spec.gatewayRef.name == gateway.metadata.name {
            self.policies[policy.metadata.name] = (policy.metadata.uid, policy.metadata.generation)
            if !accepted.contains(where: { $0.metadata.name == policy.metadata.name }) {
                excess.insert(policy.metadata.name)
            }
        }
        if accepted.contains(where: { $0.spec.rules.contains { $0.when.quotaUsedPercent != nil } }) {
            quota = observedQuota ?? (former?.cluster == cluster ? former?.quota : nil)
        }
        for instance in gateway.status.instances { instances[instance.number] = instance.name }
        limits = TrafficShares.limits(
            of: accepted, for: instances.keys.sorted(), counts: former?.counts ?? [:], former: former?.limits ?? [:])
    }
}

/// Decides the status of a traffic policy from the reports of its gateway's instances.
package enum TrafficPolicyStep: TimedStage {
    package typealias Record = EtcdTrafficPolicy
    package typealias Effect = Never

    package struct Facts: Sendable {
        let hasGateway: Bool
        /// The last round of the gateway; nil if it had no pass yet.
        let round: TrafficPolicyRound?

        package init(hasGateway: Bool, round: TrafficPolicyRound?) {
            self.hasGateway = hasGateway
            self.round = round
        }
    }

    /// A round that is older proves nothing.
    private static let freshness: Duration = .seconds(90)

    package static func step(
        _ policy: EtcdTrafficPolicy, _ facts: Facts, now: Timestamp
    ) -> Step<EtcdTrafficPolicy, Never> {
        var step = Step<EtcdTrafficPolicy, Never>(policy)
        let generation = policy.metadata.generation
        let current = facts.round.flatMap { round -> TrafficPolicyRound? in
            guard facts.hasGateway, now - round.time < freshness, let seen = round.policies[policy.metadata.name] else {
                return nil
            }
            return seen == (policy.metadata.uid, generation) ? round : nil
        }
        let counts = (current?.counts ?? [:]).mapValues { counts in
            counts.filter { $0.policy == policy.metadata.name && $0.generation == generation ?? 0 }
        }
        let rules = statuses(of: policy, counts.sorted { $0.key < $1.key }.flatMap(\.value))
        if rules != policy.status.rules { step.record.status.countedTime = rules.isEmpty ? nil : now.wholeSeconds }
        step.record.status.rules = rules
        step.record.status.observedGeneration = generation
        let ready = readiness(of: policy, hasGateway: facts.hasGateway, round: current, counts: counts)
        let before = policy.status.conditions[.ready]
        if ready.status == .false, before?.reason != ready.reason { step.warning(ready.reason, ready.message) }
        step.record.status.conditions.set(ready, at: now, generation: generation)
        step.next = facts.hasGateway ? .again(after: .seconds(30), because: "the reports of the gateway age") : .settled
        return step
    }

    private static func readiness(
        of policy: EtcdTrafficPolicy, hasGateway: Bool, round: TrafficPolicyRound?, counts: [Int: [TrafficRuleCount]]
    ) -> Condition {
        let gateway = policy.spec.gatewayRef.name
        func ready(_ status: ConditionStatus, _ reason: String, _ message: String) -> Condition {
            Condition(.ready, status, reason: reason, message: message)
        }
        guard hasGateway else {
            return ready(
                .false, "GatewayMissing",
                "EtcdGateway \"\(gateway)\" does not exist; create it, or change spec.gatewayRef")
        }
        guard let round else { return ready(.unknown, "Applying", "gateway \(gateway) has not reported this spec yet") }
        guard !round.excess.contains(policy.metadata.name) else {
            return ready(
                .false, "TooManyRules",
                "the policies of gateway \(gateway) have more than \(TrafficShares.mostRules) rules, so this one is "
                    + "not applied; remove rules or policies")
        }
        guard !round.instances.isEmpty else { return ready(.unknown, "Applying", "gateway \(gateway) has no instance") }
        func names(_ isMeant: (Int) -> Bool) -> String {
            round.instances.filter { isMeant($0.key) }.values.sorted().joined(separator: ", ")
        }
        let advice = "see the status of EtcdGateway \"\(gateway)\""
        let behind = names { counts[$0].map { $0.count != policy.spec.rules.count } ?? false }
        guard behind.isEmpty else {
            return ready(.false, "NotApplied", "this spec has not reached \(behind); \(advice)")
        }
        let silent = names { counts[$0] == nil }
        guard silent.isEmpty else {
            return ready(
                .unknown, "InstanceSilent",
                "no answer from \(silent); a running instance keeps its last rules; \(advice)")
        }
        if let blind = counts.values.joined().filter(\.lacksQuota).map(\.rule).min() {
            return ready(
                .unknown, "QuotaUnknown",
                "rule \(blind) cannot match, because gateway \(gateway) does not know the size or the quota of the "
                    + "database; the other rules apply. Check that the members serve /metrics")
        }
        return policy.spec.mode == .enforce
            ? ready(.true, "Enforced", "all instances of gateway \(gateway) enforce the rules")
            : ready(.true, "Observed", "gateway \(gateway) only counts; set spec.mode to Enforce to limit requests")
    }

    /// A rule that no instance reports has no entry, because its counts are unknown.
    private static func statuses(of policy: EtcdTrafficPolicy, _ counts: [TrafficRuleCount]) -> [TrafficRuleStatus] {
        policy.spec.rules.compactMap { rule in
            let own = counts.filter { $0.rule == rule.name }
            guard !own.isEmpty else { return nil }
            func sum(_ part: (TrafficRuleCount) -> Int64) -> Int64 { own.reduce(0) { min($0 + part($1), 1 << 60) } }
            var status = TrafficRuleStatus()
            (status.name, status.matched) = (rule.name, sum(\.matched))
            if policy.spec.mode == .enforce {
                (status.delayed, status.rejected) = (sum(\.delayed), sum(\.rejected))
            } else {
                (status.wouldDelay, status.wouldReject) = (sum(\.delayed), sum(\.rejected))
            }
            status.lastClients = Set(own.map(\.lastClient)).subtracting([""]).sorted()
            return status
        }
    }
}
