import Model
import Testing

@testable import Inspectors

/// By which figures the check `skew` finds a member that carries more than the others.
struct SkewCheckTests {
    /// What happens in every round, and a part of the message that it gives; nil if the check must be silent.
    struct Case: Sendable, CustomStringConvertible {
        let description: String
        let expected: String?
        let change: @Sendable (inout SimulatedCluster) -> Void

        init(
            _ description: String, _ expected: String? = nil,
            change: @escaping @Sendable (inout SimulatedCluster) -> Void
        ) {
            (self.description, self.expected, self.change) = (description, expected, change)
        }
    }

    private static func assign(_ series: MetricSeries, _ values: [Double], in cluster: inout SimulatedCluster) {
        for (index, value) in values.enumerated() { cluster.members[index].values[series] = value }
    }

    private static let gibibyte = 1_073_741_824.0

    private static let cases: [Case] = [
        Case("150 watch connections to one member", "m1 has 176 open files, the other members 26 on average") {
            assign(SkewCheck.files, [176, 26, 26], in: &$0)
            assign(SkewCheck.goroutines, [841, 91, 91], in: &$0)
        },
        Case("50 watch connections to each member") {
            assign(SkewCheck.files, [76, 76, 76], in: &$0)
            assign(SkewCheck.goroutines, [341, 341, 341], in: &$0)
        },
        Case("one member answers 2000 requests a second", "m2 has 2033 requests a second, the other members 33") {
            $0.add(600_000, to: SkewCheck.requests, at: 1)
        },
        Case("one client sends 200 requests a second to one member") {
            $0.add(60_000, to: SkewCheck.requests, at: 1)
        },
        Case("one member has 20,000 goroutines", "m3 has 20000 goroutines, the other members 900") {
            assign(SkewCheck.goroutines, [900, 900, 20_000], in: &$0)
        },
        Case("one member needs 6 GiB of memory", "m1 has 6144 MiB of memory, the other members 512") {
            assign(SkewCheck.memory, [6 * gibibyte, gibibyte / 2, gibibyte / 2], in: &$0)
        },
        Case("the leader needs twice the memory") {
            assign(SkewCheck.memory, [3 * gibibyte, 1.5 * gibibyte, 1.5 * gibibyte], in: &$0)
        },
        Case("a learner needs much memory") {
            $0.members[2].status.isLearner = true
            assign(SkewCheck.memory, [gibibyte / 2, gibibyte / 2, 6 * gibibyte], in: &$0)
        },
        Case("two members have just restarted, and their clients have not returned") {
            assign(SkewCheck.files, [200, 30, 30], in: &$0)
            let start = Double($0.time.secondsSinceEpoch - 60)
            assign(.processStart, [1000, start, start], in: &$0)
        },
        Case("all members have just started, and the clients use one", "m1 has 200 open files") {
            assign(SkewCheck.files, [200, 30, 30], in: &$0)
            let start = Double(SimulatedCluster.start.secondsSinceEpoch)
            assign(.processStart, [start, start + 20, start + 40], in: &$0)
        },
    ]

    @Test("A member that carries more is found, and its healthy twin is not", arguments: cases)
    func judge(_ test: Case) {
        var cluster = SimulatedCluster()
        for _ in 0..<3 {
            cluster.pass()
            test.change(&cluster)
            cluster.inspect()
        }
        let finding = cluster.findings.first { $0.code == .loadUneven }
        guard let expected = test.expected else {
            #expect(finding == nil)
            return
        }
        #expect(finding?.message.contains(expected) == true, "\(cluster.findings)")
        #expect(finding?.remedy.isEmpty == false && finding?.members.count == 1)
        let isLeak = expected.contains("goroutines") || expected.contains("memory")
        #expect(finding?.leakingMembers == (isLeak ? [String(expected.prefix(2))] : []))
    }

    @Test("A figure near its limit does not close the finding")
    func lowerEdge() {
        var cluster = SimulatedCluster()
        for files in [155.0, 155, 145, 145, 145, 145] {
            cluster.pass()
            Self.assign(SkewCheck.files, [files, 26, 26], in: &cluster)
            cluster.inspect()
        }
        #expect(cluster.codes == ["LoadUneven"])
    }
}
