import Model
import Testing

@testable import Plans

/// When the alarm CORRUPT ends.
struct CorruptionAlarmTests {
    private typealias Plan = ClusterPlanTests

    private func situation(_ change: (inout ClusterSituation) -> Void = { _ in }) -> ClusterSituation {
        Plan.situation {
            Plan.observe("m-1", in: &$0, alarms: [RaisedAlarm(kind: .corrupt, memberID: 0)])
            $0.isAlarmRefuted = true
            change(&$0)
        }
    }

    private func disarmed(_ change: (inout ClusterSituation) -> Void = { _ in }) -> RaisedAlarm? {
        guard case .act(let action) = ClusterPlan(situation: situation(change)).next() else { return nil }
        return action.alarm
    }

    private func request(_ situation: inout ClusterSituation) {
        var operation = ClusterOperation()
        operation.type = .disarm
        situation.status.operation = operation
    }

    @Test("The controller ends the alarm of a Local cluster with automatic repairs; others need a request")
    func decisions() {
        let alarm = RaisedAlarm(kind: .corrupt, memberID: 0)
        #expect(disarmed() == alarm)
        #expect(disarmed { $0.isAlarmRefuted = false } == nil)
        #expect(disarmed { Plan.observe("m-2", in: &$0, serving: false) } == nil)
        let others: [(inout ClusterSituation) -> Void] = [
            { $0.spec.repair = .manual }, { $0.spec.provider = .imported },
        ]
        for other in others {
            #expect(disarmed(other) == nil)
            let requested = disarmed {
                other(&$0)
                request(&$0)
            }
            #expect(requested == alarm)
        }
    }

    @Test("A request without proof fails, and names the comparison")
    func unproven() {
        let unproven = situation {
            request(&$0)
            $0.isAlarmRefuted = false
            $0.metadata.name = "m"
        }
        guard case .complete(.failed, let message) = ClusterPlan(situation: unproven).next() else {
            Issue.record("the request does not fail")
            return
        }
        #expect(message.contains("`lodestone inspect m consistency`"))
    }

    @Test("Only a comparison of all present members, after the alarm and after each start, is a proof")
    func proof() {
        let (seen, now) = (situation(), situation().now)
        func exists(_ change: (inout EtcdInspection, inout EtcdCluster) -> Void) -> Bool {
            var (health, comparison, cluster) = (EtcdInspection(), EtcdInspection(), EtcdCluster())
            health.status.findings = [Finding(.alarmCorrupt, .critical, "", remedy: "")].continuing(
                [], at: now - .seconds(60))
            (comparison.spec.type, comparison.status.verdict, comparison.status.lastRunTime) = (
                .consistency, .consistent, now
            )
            comparison.status.evidence = seen.voters.map {
                MemberEvidence(
                    member: $0.name, id: $0.id, endpoint: "", verdict: .consistent,
                    figures: ["evidence": "snapshots", "comparedAt": "\(now)"], message: "")
            }
            cluster.status = seen.status
            change(&comparison, &cluster)
            return AgreementProof.exists(among: [health, comparison], for: seen.voters, of: cluster)
        }
        #expect(exists { _, _ in })
        #expect(!exists { run, _ in run.status.evidence[0].figures["comparedAt"] = "\(now - .seconds(61))" })
        #expect(!exists { run, _ in run.status.verdict = .unknown })
        #expect(!exists { run, _ in run.status.evidence[0].id = "ff" })
        #expect(!exists { _, cluster in cluster.status.members[0].startTime = now })
    }
}
