import Model
import Report
import Testing

struct FailingChangeTests {
    @Test("The report shows a change that has failed several times")
    func failingPromotion() {
        var promotion = ClusterAction(.promote, "m-3", id: "4", for: .size, because: "")
        promotion.failures = 3
        promotion.message = "no answer in time"
        func findings(_ action: ClusterAction) -> [String] {
            var cluster = EtcdCluster()
            cluster.status.action = action
            let report = ReportBuilder(at: Timestamp(secondsSinceEpoch: 0))
                .report([cluster], inspections: [], backups: [])
            return report.clusters.flatMap(\.findings).map(\.finding).filter { $0.code == .changeFailing }.map(
                \.message)
        }
        #expect(
            findings(promotion)
                == ["the step Promote of m-3 failed 3 times, and later changes wait for it: no answer in time"])
        promotion.failures = 1
        #expect(findings(promotion).isEmpty)
    }
}
