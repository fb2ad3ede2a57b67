import Model
import Testing

@testable import Plans

/// When trial restores are due, and the condition that reports them.
struct DrillPlanTests {
    private static let start = Timestamp(secondsSinceEpoch: 1_795_237_200)  // 05:00

    @Test("Only the name of a trial restore is taken for one")
    func names() {
        #expect(DrillName.of("orders", at: Self.start) == "orders-drill-20261121050000")
        #expect(DrillName.matches(DrillName.of("orders", at: Self.start + .milliseconds(1))))
        for name in ["orders", "fire-drill-2", "orders-20261121050000", "orders-drill-20261121050000-copy"] {
            #expect(!DrillName.matches(name))
        }
    }

    private static func result(
        _ verdict: DrillVerdict, minutes: Int64, _ backup: String = "b1", reason: String = "x"
    ) -> DrillResult {
        var result = DrillResult()
        result.verdict = verdict
        result.reason = reason
        result.backup = backup
        result.message = "\(backup) \(verdict.rawValue)"
        result.completionTime = start + .seconds(minutes * 60)
        return result
    }

    private static func backup(_ name: String = "b1", minutes: Int64 = 0) -> EtcdBackup {
        var backup = EtcdBackup()
        backup.metadata = ObjectMeta(name: name)
        backup.status.completionTime = start + .seconds(minutes * 60)
        return backup
    }

    private static func plan(
        _ history: [DrillResult], interval: Duration? = .seconds(3600), schedule: String? = nil, suspend: Bool = false
    ) -> DrillPlan {
        var policy = DrillPolicy()
        policy.interval = interval
        policy.schedule = schedule
        policy.suspend = suspend
        var status = ClusterDrillStatus()
        status.history = history
        return DrillPlan(interval == nil && schedule == nil ? nil : policy, status)
    }

    private static func due(_ plan: DrillPlan, _ newest: EtcdBackup? = backup()) -> Int64? {
        plan.due(newest: newest, at: start + .seconds(30 * 60)).map { ($0 - start).components.seconds / 60 }
    }

    @Test("The first trial restore is due at once, if a backup exists and the policy asks for it")
    func first() {
        #expect(Self.due(Self.plan([])) == 30)
        #expect(Self.due(Self.plan([], interval: nil, schedule: "0 3 * * *")) == 30)
        #expect(Self.due(Self.plan([]), nil) == nil)
        #expect(Self.due(Self.plan([], suspend: true)) == nil)
        #expect(Self.due(Self.plan([], interval: nil)) == nil)
    }

    @Test("After a success the policy decides when the next one is due")
    func regular() {
        #expect(Self.due(Self.plan([Self.result(.passed, minutes: 10)])) == 70)
        #expect(
            Self.due(Self.plan([Self.result(.passed, minutes: 10)], interval: nil, schedule: "30 * * * *")) == 30)
    }

    @Test("After a failure a newer backup is tried soon, the same one by the policy")
    func afterFailure() {
        let plan = Self.plan([Self.result(.failed, minutes: 10)])
        #expect(Self.due(plan, Self.backup("b1", minutes: 5)) == 70)
        #expect(Self.due(plan, Self.backup("b2", minutes: 20)) == 11)
        #expect(Self.due(plan, Self.backup("b0", minutes: 5)) == 70)
    }

    @Test(
        "A trial restore that was not possible is retried after growing delays",
        arguments: [(1, 5), (2, 10), (3, 20), (9, 60)])
    func afterUnknown(count: Int, minutes: Int64) {
        let history = (0..<count).map { _ in Self.result(.unknown, minutes: 10) } + [Self.result(.passed, minutes: 0)]
        #expect(Self.due(Self.plan(history)) == 10 + minutes)
    }

    private static func said(_ plan: DrillPlan, minutes: Int64) -> String? {
        plan.condition(at: start + .seconds(minutes * 60)).map { "\($0.status.rawValue) \($0.reason)" }
    }

    @Test("The condition is True only for a recent success")
    func condition() {
        let passed = [Self.result(.passed, minutes: 0)]
        #expect(Self.said(Self.plan(passed), minutes: 119) == "True DrillPassed")
        #expect(Self.said(Self.plan(passed), minutes: 121) == "Unknown DrillOverdue")
        #expect(
            Self.said(Self.plan(passed, interval: nil, schedule: "0 * * * *"), minutes: 121) == "Unknown DrillOverdue")
        #expect(Self.said(Self.plan(passed, suspend: true), minutes: 121) == "Unknown DrillOverdue")
        #expect(Self.said(Self.plan(passed, interval: nil), minutes: 29 * 1440) == "True DrillPassed")
        #expect(Self.said(Self.plan(passed, interval: nil), minutes: 31 * 1440) == "Unknown DrillOverdue")
        #expect(Self.said(Self.plan([]), minutes: 0) == "Unknown NoneYet")
        #expect(Self.said(Self.plan([], interval: nil), minutes: 0) == nil)
    }

    @Test("A trial restore that was not possible is unknown and does not clear a failure")
    func unknown() {
        let unable = Self.result(.unknown, minutes: 20, reason: "NoSpace")
        #expect(Self.said(Self.plan([unable]), minutes: 21) == "Unknown NoSpace")
        #expect(Self.said(Self.plan([unable, Self.result(.passed, minutes: 0)]), minutes: 21) == "Unknown NoSpace")
        #expect(Self.said(Self.plan([unable, Self.result(.failed, minutes: 0)]), minutes: 21) == "False DrillFailed")
        // A failure does not expire.
        #expect(Self.said(Self.plan([Self.result(.failed, minutes: 0)]), minutes: 100_000) == "False DrillFailed")
        let later = [Self.result(.passed, minutes: 30), Self.result(.failed, minutes: 0)]
        #expect(Self.said(Self.plan(later), minutes: 31) == "True DrillPassed")
    }

    @Test("Ten results are kept, and always the last verdict and the last success")
    func history() {
        var status = ClusterDrillStatus()
        status.record(Self.result(.passed, minutes: 0))
        status.record(Self.result(.failed, minutes: 1))
        for minute in Int64(2)..<40 { status.record(Self.result(.unknown, minutes: minute)) }
        #expect(status.history.count == 10)
        #expect(status.proof?.verdict == .failed && status.lastSuccess?.verdict == .passed)
        #expect(status.history.first?.completionTime == Self.start + .seconds(39 * 60))
    }
}
