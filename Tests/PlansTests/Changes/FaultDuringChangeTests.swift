import Model
import Testing

@testable import Plans

/// A member fails while it tries new settings, which need not be the cause.
struct FaultDuringChangeTests {
    private func next(_ trouble: MemberTrouble, formerly change: (inout MemberSettings?) -> Void) -> String {
        let situation = ClusterPlanTests.situation {
            $0.status.members[1].formerSettings = $0.status.members[1].settings
            change(&$0.status.members[1].formerSettings)
            $0.status.rollout = ClusterRolloutStatus()
            let now = $0.now
            $0.status.rollout?.memberTime = now - .seconds(100)
            $0.processes["m-1"] = ProcessView(phase: .failed, newRestarts: 0, message: "", trouble: trouble)
            ClusterPlanTests.observe("m-1", in: &$0, serving: false)
        }
        return switch ClusterPlan(situation: situation).next() {
        case .act(let action) where action.type == .remove: "replace \(action.member)"
        case .revert(_, _, let message): message
        case let other: "\(other)"
        }
    }

    @Test("Lost data stops a change only if the change can have caused the loss, and the message names the loss")
    func lostData() {
        let stopped = "m-1 did not serve within 1m30s with its new settings: "
        #expect(next(.dataLost) { $0?.args = ["max-txn-ops": "667"] } == "replace m-1")
        #expect(next(.dataLost) { $0?.walPath = "/wal" } == stopped + "m-1 lost its data")
        #expect(next(.dataLost) { $0?.version = "3.4.1" } == stopped + "m-1 lost its data")
        #expect(next(.dataDamaged) { $0?.args = ["max-txn-ops": "667"] } == stopped + "the data of m-1 is damaged")
    }

    @Test(
        "A stopped change offers another try unless its settings are known to be wrong",
        arguments: [
            ("MemberDoesNotServe", true), ("MemberEnded", true), ("SettingsRefused", false),
            ("MemoryLimitTooLow", false),
        ])
    func advice(reason: String, offersRetry: Bool) {
        var cluster = EtcdCluster()
        cluster.status.rollout = ClusterRolloutStatus()
        var step = ChangeStep.Result(cluster)
        RolloutProgress.revert("m-1", reason, "it failed", &step, at: Timestamp(secondsSinceEpoch: 1))
        #expect(step.record.status.rollout?.message.contains("--retry") == offersRetry)
    }
}
