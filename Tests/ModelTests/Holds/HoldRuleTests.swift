import Model
import Testing

struct HoldRuleTests {
    @Test(
        "A call is allowed if its worst case is within the limit; a cluster in trouble gets nothing costly",
        arguments: [
            (.hash(bytesInUse: 20_000), true, false), (.hash(bytesInUse: 6 << 20), true, false),
            (.hash(bytesInUse: 8 << 20), false, false), (.hash(bytesInUse: .max), false, false),
            (.range(keys: 25_000), true, true), (.range(keys: 250_000), true, false),
            (.range(keys: 300_000), false, false), (.range(keys: .min), true, true),
            (.watch(revisionsBehind: 1000), true, true), (.watch(revisionsBehind: 300_000), false, false),
            (.leases(count: 5000), true, true), (.leases(count: 500_000), true, false), (.snapshot, true, false),
        ] as [(CostlyCall, Bool, Bool)])
    func decisions(call: CostlyCall, healthy: Bool, troubled: Bool) {
        #expect(HoldRule().allows(call) == healthy)
        #expect(HoldRule(trouble: "m1 does not serve").allows(call) == troubled)
    }

    @Test("The field raises the limit, but not for a cluster with a member down")
    func field() {
        var cluster = EtcdCluster()
        let call = CostlyCall.hash(bytesInUse: 1 << 30)
        #expect(HoldRule(of: cluster).objection(to: call)?.hasSuffix("15s33ms, and the limit is 100ms") == true)
        cluster.spec.holdLimit = .seconds(16)
        #expect(HoldRule(of: cluster).allows(call))
        var member = MemberStatus()
        (member.name, member.phase) = ("m1", .unreachable)
        cluster.status.members = [member]
        #expect(HoldRule(of: cluster).objection(to: call) == "m1 does not serve")
    }

    @Test("The largest sizes are those that the rule allows", arguments: [nil, "m1 is slow"])
    func sizes(trouble: String?) {
        let rule = HoldRule(trouble: trouble)
        #expect(rule.allows(.range(keys: rule.mostKeysInRange)) && !rule.allows(.range(keys: rule.mostKeysInRange + 2)))
    }

    @Test(
        "A watch counts with the keys and bytes of its revisions",
        arguments: [
            (20_000, 1, 300, true), (20_001, 1, 300, false), (3000, 100, 12_000, false), (300, 100, 12_000, true),
            (2000, 1, 50_000, false), (900, 1, 50_000, true), (.max, 1_000_000, 1 << 30, false),
        ] as [(Int64, Int, Int, Bool)])
    func largeRevisions(missing: Int64, changes: Int, bytes: Int, isAllowed: Bool) {
        let sample = RevisionWeight().adding(revisions: 10, changes: 10 * changes, bytes: 10 * bytes)
        #expect(HoldRule().allows(.watch(revisionsBehind: missing, like: sample)) == isAllowed)
    }

    @Test("Too many leases are listed again only after an hour")
    func leases() {
        let start = ContinuousClock.now
        let count = LeaseCount(2_000_000, at: start)
        #expect(!HoldRule().allows(count.nextList(at: start + .seconds(3599))))
        #expect(HoldRule().allows(count.nextList(at: start + .seconds(3600))))
    }

    @Test("After a start of the controller, each minute gets about a tenth of a fleet")
    func spread() {
        let start = Timestamp(secondsSinceEpoch: 1_800_000_000)
        let minutes = (0..<1000).map {
            Int(
                (HoldRule.turn(of: "default/c-\($0)", afterStart: start, within: .seconds(3600)) - start) / .seconds(60)
            )
        }
        for minute in 0..<10 { #expect((50...150).contains(minutes.count { $0 == minute })) }
    }
}
