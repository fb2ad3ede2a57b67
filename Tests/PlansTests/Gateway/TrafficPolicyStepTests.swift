import Model
import Plans
import Testing

@Suite("Traffic policies at the controller")
struct TrafficPolicyStepTests {
    private let now = Timestamp.now

    private func policy(_ name: String = "p", mode: TrafficMode = .enforce, rules: Int = 1) -> EtcdTrafficPolicy {
        var (policy, limits, rule) = (EtcdTrafficPolicy(), TrafficClass(), TrafficRule())
        (limits.name, limits.rate, rule.className) = ("c", 20, "c")
        (policy.metadata.name, policy.metadata.uid, policy.metadata.generation) = (name, "uid-" + name, 2)
        (policy.spec.gatewayRef.name, policy.spec.mode, policy.spec.classes) = ("g", mode, [limits])
        policy.spec.rules = (0..<rules).map { number in
            rule.name = "r\(number)"
            return rule
        }
        return policy
    }

    private func round(_ policies: [EtcdTrafficPolicy], after former: TrafficPolicyRound? = nil) -> TrafficPolicyRound {
        var gateway = EtcdGateway()
        gateway.metadata.name = "g"
        gateway.status.instances = (0..<2).map { number in
            var instance = GatewayInstanceStatus()
            (instance.name, instance.number) = ("g-\(number)", number)
            return instance
        }
        return TrafficPolicyRound(gateway, policies: policies, after: former, now: now)
    }

    private func counts(_ change: (inout TrafficRuleCount) -> Void = { _ in }) -> [TrafficRuleCount] {
        var count = TrafficRuleCount()
        (count.policy, count.generation, count.rule) = ("p", 2, "r0")
        (count.matched, count.delayed, count.rejected, count.lastClient) = (10, 3, 1, "10.0.0.1")
        change(&count)
        return [count]
    }

    @Test("Shares follow the demand, a flood does not outweigh other clients, and small changes change nothing")
    func shares() {
        var last = round([policy()])
        func shares(_ demands: [Double], waiting: [Int64] = [0, 0]) -> [Double] {
            for number in 0..<2 {
                last.counts[number] = counts { ($0.demand, $0.waiting) = (demands[number], waiting[number]) }
            }
            last = round([policy()], after: last)
            return (0..<2).compactMap { last.limits[$0]?.rules.first?.share }
        }
        #expect(shares([0, 0]) == [0.5, 0.5])
        #expect(shares([5000, 0]) == [0.917, 0.083])
        #expect(shares([5000, 5], waiting: [2000, 0]) == [0.647, 0.353])
        #expect(shares([4000, 5.5], waiting: [2000, 0]) == [0.647, 0.353])
        #expect(shares([5000, 1], waiting: [2000, 1]) == [0.5, 0.5])
    }

    @Test("A gateway gets the rules of all its policies, up to a limit")
    func several() {
        var foreign = policy("other")
        foreign.spec.gatewayRef.name = "h"
        let all = ["f", "e", "d", "c", "b"].map { policy($0, rules: 100) } + [foreign, policy("z")]
        let full = round(all)
        #expect(full.limits[1]?.rules.map(\.policy) == "bcdef".flatMap { Array(repeating: String($0), count: 100) })
        let step = TrafficPolicyStep.step(policy("z"), .init(hasGateway: true, round: full), now: now)
        #expect(step.record.status.conditions[.ready]?.reason == "TooManyRules" && step.events.count == 1)
    }

    @Test("A policy is ready only when every instance reports its present rules")
    func readiness() {
        func ready(
            _ reports: [[TrafficRuleCount]?], of seen: EtcdTrafficPolicy? = nil, age: Int = 0, gateway: Bool = true
        )
            -> String
        {
            var last = round([seen ?? policy()])
            for (number, report) in reports.enumerated() { last.counts[number] = report }
            let step = TrafficPolicyStep.step(
                policy(), .init(hasGateway: gateway, round: last), now: now + .seconds(age))
            return step.record.status.conditions[.ready].map { "\($0.status.rawValue) \($0.reason)" } ?? ""
        }
        var deleted = policy()
        deleted.metadata.uid = "former"
        #expect(ready([counts(), counts()]) == "True Enforced")
        #expect(ready([counts(), nil]) == "Unknown InstanceSilent")
        #expect(ready([counts(), counts { $0.generation = 1 }]) == "False NotApplied")
        #expect(ready([counts(), counts { $0.lacksQuota = true }]) == "Unknown QuotaUnknown")
        #expect(ready([counts(), counts()], of: deleted) == "Unknown Applying")
        #expect(ready([counts(), counts()], age: 600) == "Unknown Applying")
        #expect(ready([counts(), counts()], gateway: false) == "False GatewayMissing")
    }

    @Test("The status sums the instances, separates what was limited from what would be, and shows no unknown count")
    func status() {
        for mode in TrafficMode.allCases {
            var last = round([policy(mode: mode)])
            func rules() -> [TrafficRuleStatus] {
                TrafficPolicyStep.step(policy(mode: mode), .init(hasGateway: true, round: last), now: now).record.status
                    .rules
            }
            #expect(rules().isEmpty)
            last.counts = [0: counts(), 1: counts()]
            let expected: [Int64?] = mode == .enforce ? [20, 6, 2, nil, nil] : [20, nil, nil, 6, 2]
            #expect(rules().map { [$0.matched, $0.delayed, $0.rejected, $0.wouldDelay, $0.wouldReject] } == [expected])
            #expect(rules().first?.lastClients == ["10.0.0.1"])
        }
    }
}
