import Model
import Testing

@testable import Plans

struct QuarantineRuleTests {
    enum State { case down, serving, hibernated, givenUp }

    private func days(sparing cluster: EtcdCluster) -> Int64 {
        QuarantineRule.limit(.seconds(7 * 86400), sparing: [EtcdCluster(), cluster]).components.seconds / 86400
    }

    @Test(
        "Data stays a month longer from the survey until the cluster serves again",
        arguments: [
            (nil, .down, 7), (.surveying, .serving, 38), (.waiting, .down, 38), (.failed, .down, 38),
            (.recovering, .down, 38), (.recovering, .givenUp, 38), (.failed, .givenUp, 38), (.waiting, .givenUp, 38),
            (.waiting, .serving, 7), (.waiting, .hibernated, 7), (.succeeded, .givenUp, 7),
        ] as [(ClusterRecoveryStatus.Phase?, State, Int64)])
    func recovery(phase: ClusterRecoveryStatus.Phase?, state: State, expected: Int64) {
        var cluster = EtcdCluster()
        cluster.spec.hibernated = state == .hibernated
        cluster.status.conditions = [Condition(.available, state == .serving ? .true : .false, reason: "", message: "")]
        cluster.status.recovery = phase.map { phase in
            var recovery = ClusterRecoveryStatus()
            recovery.phase = phase
            recovery.startTime = state == .givenUp ? Timestamp(secondsSinceEpoch: 1_800_000_000) : nil
            return recovery
        }
        #expect(days(sparing: cluster) == expected)
    }

    @Test("Data stays a month longer while an undeletion waits")
    func undeletion() {
        var cluster = EtcdCluster()
        cluster.metadata.annotations[EtcdCluster.undeletionKey] = "uid"
        #expect(days(sparing: cluster) == 38)
    }
}
