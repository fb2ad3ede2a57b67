import Model
import Testing

@testable import Inspectors

/// Which advice follows from the history of a cluster.
struct AdvisorTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
    private static let mebibyte = 1_048_576.0

    /// A cluster whose limits suit its load: 400 MiB of data, a heap of 300 MiB, and half of its CPU.
    struct Situation: Sendable {
        var cluster = EtcdCluster()
        var hourCount = 8 * 24
        /// The value of each metric, by the hours before now.
        var hours: [TrendMetric: @Sendable (Int) -> Double] = [
            .used: { _ in 400 * mebibyte }, .heap: { _ in 300 * mebibyte }, .peakCPU: { _ in 0.5 },
            .serving: { _ in 3 }, .elections: { _ in 0 }, .writes: { _ in 20 }, .requests: { _ in 200 },
            .fsync: { _ in 0.004 },
        ]
        /// The mebibytes in use in the last minutes, oldest first.
        var minutes: [Double] = [400]
        var free = 10.0
        var marks: [TrendMark] = []
        var checkup = EtcdInspectionStatus()

        init() {
            cluster.metadata = ObjectMeta(name: "orders", namespace: "shop")
            (cluster.spec.version, cluster.spec.size) = ("3.5.30", 3)
            cluster.spec.resources = ClusterResources(cpu: CPUCount(millicores: 1000), memory: .gibibytes(1))
        }

        var evidence: AdviceEvidence {
            var (cluster, member) = (cluster, MemberStatus())
            member.dbSizeInUse = minutes.last.map { .mebibytes(Int64($0)) }
            member.dbSize = minutes.max().map { .mebibytes(Int64($0 + free)) }
            cluster.status.members = Array(repeating: member, count: cluster.spec.size ?? 3)
            var evidence = AdviceEvidence(cluster, at: now)
            evidence.hours = ClusterTrends(
                start: now - .seconds(3600 * hourCount), step: .seconds(3600),
                hours.mapValues { value in (0..<hourCount).map { value(hourCount - $0) } }, marks: marks)
            evidence.minutes = ClusterTrends(
                start: now - .seconds(60 * minutes.count), step: .seconds(60), [.used: minutes.map { $0 * mebibyte }])
            evidence.checkup = checkup
            return evidence
        }

        mutating func kill(at limit: ByteCount) {
            cluster.status.memoryKills = MemoryKills(count: 1, time: now - .seconds(5), member: "m1", limit: limit)
        }

        mutating func writeEvents(others: Int64) {
            var (keyspace, events, watched, written) = (
                KeyspaceReport(), KeyspacePrefix(), WriteReport(), WrittenPrefix()
            )
            (events.prefix, events.keys) = ("/registry/events/", 9000)
            (keyspace.keys, keyspace.prefixes) = (9000 + others, [events])
            (written.prefix, written.writes) = (events.prefix, 600)
            (watched.writes, watched.prefixes) = (1000, [written])
            (checkup.keyspace, checkup.writes) = (keyspace, watched)
            hours[.writes] = { _ in 900 }
        }
    }

    struct Case: Sendable, CustomStringConvertible {
        let description: String
        /// Each piece of advice as its reason and its change.
        let expected: [String]
        let change: @Sendable (inout Situation) -> Void

        init(_ description: String, _ expected: String..., change: @escaping @Sendable (inout Situation) -> Void) {
            (self.description, self.expected, self.change) = (description, expected, change)
        }
    }

    @Test("Advice has its evidence, and its patch is valid and ends it", arguments: sizes + shapes)
    func advice(_ test: Case) throws {
        var situation = Situation()
        test.change(&situation)
        let advice = Advisor(situation.evidence).advice
        #expect(advice.map { "\($0.reason): \($0.message)" } == test.expected)
        for one in advice {
            #expect(!one.evidence.isEmpty && !one.remedy.isEmpty)
            guard !one.patch.isEmpty else { continue }
            #expect(one.remedySteps.commands == ["lodestone patch ec orders -p \(one.patch) -n shop"])
            var after = situation
            after.cluster = try EtcdCluster(document: situation.cluster.document.merging(patch: Value(json: one.patch)))
            #expect(after.cluster.validate() == [])
            #expect(!Advisor(after.evidence).advice.contains { $0.reason == one.reason })
        }
    }

    @Test("Too little history gives no advice, and says how much is missing")
    func littleHistory() {
        var situation = Situation()
        (situation.hourCount, situation.cluster.spec.size) = (5, 1)
        situation.cluster.spec.resources?.memory = .mebibytes(64)
        for subject in Advice.Subject.allCases {
            let opinion = Advisor(situation.evidence).opinion(on: subject)
            #expect(
                "\(opinion)".hasPrefix("unknown(") && "\(opinion)".contains("too little history: 5 of the"),
                "\(opinion)")
        }
    }

    @Test("An Imported cluster gets a flag instead of a patch")
    func imported() {
        var situation = Situation()
        (situation.cluster.spec.provider, situation.minutes) = (.imported, [1700])
        #expect(Advisor(situation.evidence).advice == [])
        situation.checkup.evidence = [
            MemberEvidence(member: "m1", endpoint: "", verdict: .healthy, figures: ["quota": "2Gi"], message: "")
        ]
        let advice = Advisor(situation.evidence).advice
        #expect(advice.map(\.patch) == [""] && advice[0].remedy.contains("--quota-backend-bytes=3758096384"))
    }

    private static let sizes: [Case] = [
        Case("a flat load") { _ in },
        Case("83 % of the quota without history", "QuotaNearlyUsed: raise the quota from 2Gi to 3584Mi") {
            ($0.hourCount, $0.minutes) = (0, [1700])
        },
        Case("60 MiB a minute at a third of the quota", "QuotaFillsFast: raise the quota from 2Gi to 10Gi") {
            ($0.hourCount, $0.minutes) = (0, [500, 560, 620, 680])
        },
        Case("one import") { ($0.hourCount, $0.minutes) = (0, [10, 10, 10, 900, 900]) },
        Case("the same rise before each compaction") {
            ($0.hourCount, $0.minutes) = (0, (0..<124).map { 500 + 200 * Double($0 % 5) })
        },
        Case("250 MiB a day", "QuotaFillsUp: raise the quota from 2Gi to 10Gi") {
            $0.hours[.used] = { (400 - Double($0) * 250 / 24) * mebibyte }
        },
        Case("the first Monday after a weekend") {
            $0.hours[.used] = { ($0 < 20 ? 400 : 20) * mebibyte }
        },
        Case("a single rise that was under way a day ago") {
            $0.hours[.used] = { ($0 < 20 ? 500 : $0 < 28 ? 260 : 20) * mebibyte }
        },
        Case("a kill for memory without history", "KilledForMemory: raise the memory from 1Gi to 2Gi") {
            $0.hourCount = 0
            $0.kill(at: .gibibytes(1))
        },
        Case("a kill at half the limit keeps the limit") {
            $0.hours[.heap] = { _ in 20 * mebibyte }
            $0.kill(at: .mebibytes(512))
        },
        Case("a heap near the limit", "MemoryTight: raise the memory from 1Gi to 1792Mi") {
            $0.hours[.heap] = { ($0 == 30 ? 800 : 300) * mebibyte }
        },
        Case("much unused", "MemoryUnused: lower the memory from 8Gi to 1Gi", "CPUUnused: lower the CPU from 4 to 1") {
            $0.cluster.spec.resources = ClusterResources(cpu: CPUCount(millicores: 4000), memory: .gibibytes(8))
        },
        Case("much unused for three days") {
            $0.cluster.spec.resources = ClusterResources(cpu: CPUCount(millicores: 4000), memory: .gibibytes(8))
            $0.hourCount = 72
        },
        Case("no limits", "MemoryUnlimited: limit the memory to 1Gi", "CPUUnlimited: limit the CPU to 1") {
            $0.cluster.spec.resources = nil
        },
        Case("four hours at the CPU limit", "CPUTight: raise the CPU from 1 to 2") {
            $0.hours[.peakCPU] = { $0 <= 4 ? 0.98 : 0.5 }
        },
        Case("the same during an upgrade") {
            $0.hours[.peakCPU] = { $0 <= 4 ? 0.98 : 0.5 }
            $0.marks = [TrendMark("Version", "", at: now - .seconds(4 * 3600), until: now)]
        },
    ]

    private static let shapes: [Case] = [
        Case("one member", "NoSpareMember: run 3 members instead of 1") {
            $0.cluster.spec.size = 1
        },
        Case("a member fails every other day", "MembersFailOften: run 5 members instead of 3") {
            $0.hours[.serving] = { $0 % 48 == 0 ? 2 : 3 }
        },
        Case("a member fails once") { $0.hours[.serving] = { $0 == 48 ? 2 : 3 } },
        Case("very many reads", "ManyReads: run 5 members instead of 3") { $0.hours[.requests] = { _ in 70000 } },
        Case("five idle members for a month", "MembersUnused: run 3 members instead of 5") {
            ($0.cluster.spec.size, $0.hourCount) = (5, 720)
            $0.hours[.serving] = { _ in 5 }
        },
        Case("five idle members for a week") {
            $0.cluster.spec.size = 5
            $0.hours[.serving] = { _ in 5 }
        },
        Case("elections while the disk stalls", "DiskCausesElections: raise the election timeout from 1s to 2s500ms") {
            $0.cluster.spec.args = ["heartbeat-interval": "100"]
            $0.hours[.elections] = { $0 % 24 == 0 ? 2 : 0 }
            $0.hours[.fsync] = { $0 % 24 == 0 ? 0.2 : 0.004 }
        },
        Case("elections with a fast disk") { $0.hours[.elections] = { $0 % 24 == 0 ? 2 : 0 } },
        Case("many free pages in etcd 3.4", "FreelistSlow: keep the free pages in a map") {
            ($0.cluster.spec.version, $0.free) = ("3.4.37", 600)
        },
        Case("many free pages in etcd 3.5") { $0.free = 600 },
        Case("events have most writes", "ResourceDominates: move the events to a cluster of their own") {
            $0.writeEvents(others: 5000)
        },
        Case("a cluster of events") { $0.writeEvents(others: 1) },
    ]
}
