import Model
import Testing

@testable import Controller

struct QuarantineKeeperTests {
    @Test(
        "Data in quarantine does not age while a recovery that may need it is not finished",
        arguments: [
            (nil, 7), (.recovering, 7 + 10 + 1), (.failed, 7 + 10 + 1), (.waiting, 7 + 10 + 1), (.succeeded, 7),
        ] as [(ClusterRecoveryStatus.Phase?, Int64)])
    func recovery(phase: ClusterRecoveryStatus.Phase?, days: Int64) {
        let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
        var cluster = EtcdCluster()
        cluster.status.recovery = phase.map { phase in
            var recovery = ClusterRecoveryStatus()
            recovery.phase = phase
            recovery.startTime = now - .seconds(10 * 86400)
            return recovery
        }
        let limit = QuarantineKeeper.limit(.seconds(7 * 86400), sparing: [EtcdCluster(), cluster], at: now)
        #expect(limit == .seconds(days * 86400))
    }
}
