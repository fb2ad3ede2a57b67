import Model
import Telemetry
import Testing

@testable import Controller

struct LearnerMetricsTests {
    @Test("Of a learner that does not answer, only the lag has no samples")
    func silentLearner() {
        let now = Timestamp(secondsSinceEpoch: 1_000_000)
        var learner = MemberStatus()
        learner.lag = LearnerLag()
        learner.lag?.syncedTime = now - .seconds(240)
        var cluster = EtcdCluster()
        cluster.spec.learners = ClusterLearners()
        cluster.status.learners = [learner]
        cluster.status.observedTime = now
        cluster.status.conditions = [Condition(.learnersReady, .false, reason: "", message: "")]
        let empty = LearnerMetrics.families([cluster], at: now).filter(\.samples.isEmpty).map(\.name)
        #expect(empty == ["lodestone_learner_lag_entries", "lodestone_learner_lag_revisions"])
    }
}
