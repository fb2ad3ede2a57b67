import Archive
import Etcd
import Model
import Testing

@testable import Diagnosis

/// The disk of the node has revision 98 and two later requests.
struct LogGrowthTests {
    private func facts(diskOf cluster: ClusterID = 7) -> NodeFacts {
        var facts = NodeFacts(own: EtcdMember(name: "a"), stored: .init(cluster: 7, revision: 10))
        facts.disk = .init(identity: RaftIdentity(member: 1, cluster: cluster), revision: 98, pending: 2)
        return facts
    }

    @Test(
        "Changes that arrive late are no sign of a serving cluster, but new ones behind them are",
        arguments: [
            ([10, 10], .ended), ([10, 20, 20, 20], .ended), ([10, 20, 100, 100], .ended),
            ([110, 120, 130, 130], .ended), ([10, 20, 30, 40, 100, 100], .ended),
            ([10, 20, 30, 40, 101], .continues), ([110, 120, 130, 140], .continues),
            ([110, 120, 120, 121], .continues),
        ] as [([Int64], LogGrowth)])
    func verdict(readings: [Int64], expected: LogGrowth) {
        for count in 1..<readings.count {
            #expect(LogGrowth(readings: Array(readings.prefix(count)), facts()) == .undecided)
        }
        #expect(LogGrowth(readings: readings, facts()) == expected)
    }

    @Test("A log with the default interval cannot pause for a whole window")
    func window() {
        #expect(LogGrowth.window > RecorderPace.longestPause(at: ChangeLogRecorder.Options().interval))
        // The manual names this time.
        #expect(LogGrowth.window == .seconds(16))
    }

    @Test("The data of another cluster explains no change")
    func otherCluster() {
        #expect(LogGrowth(readings: [10, 20, 30, 40], facts(diskOf: 8)) == .continues)
    }
}
