import Inspectors
import Model
import Testing

struct FailingChangeTests {
    @Test("A change that has failed several times is a finding")
    func failingPromotion() {
        var promotion = ClusterAction(.promote, "m-3", id: "4", for: .size, because: "")
        promotion.failures = 3
        promotion.message = "no answer in time"
        func findings(_ action: ClusterAction) -> [String] {
            var cluster = EtcdCluster()
            cluster.status.action = action
            return ClusterJudge(cluster, [], [], [], at: Timestamp(secondsSinceEpoch: 0)).findings(besides: [])
                .filter { $0.code == .changeFailing }.map(\.message)
        }
        #expect(
            findings(promotion)
                == ["the step Promote of m-3 failed 3 times, and later changes wait for it: no answer in time"])
        promotion.failures = 1
        #expect(findings(promotion).isEmpty)
    }
}
