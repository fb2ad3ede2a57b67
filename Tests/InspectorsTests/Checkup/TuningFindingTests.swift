import Model
import Testing

@testable import Inspectors

/// The findings about the settings and the capacity of a Local cluster and its machine, each with its healthy twin.
struct TuningFindingTests {
    /// What happens in every round, the findings that follow, and a text in their message or remedy.
    struct Case: Sendable, CustomStringConvertible {
        let description: String
        let expected: [String]
        let text: String
        let change: @Sendable (inout SimulatedCluster) -> Void

        init(
            _ description: String, _ expected: String..., text: String = "",
            change: @escaping @Sendable (inout SimulatedCluster) -> Void
        ) {
            (self.description, self.expected, self.text, self.change) = (description, expected, text, change)
        }
    }

    /// Three members that started two days ago on a Debian with its defaults.
    private static func cluster() -> SimulatedCluster {
        var (cluster, record, host) = (SimulatedCluster(), EtcdCluster(), EtcdHost())
        (record.metadata, record.spec.version) = (ObjectMeta(name: "orders", namespace: "shop"), "3.5.33")
        record.status.members = (1...3).map { number in
            var member = MemberStatus()
            (member.name, member.host, member.settings) = ("m\(number)", "local", MemberSettings())
            return member
        }
        host.metadata = ObjectMeta(name: "local")
        host.status.disk = HostCapacity(total: .gibibytes(100), available: .gibibytes(50))
        (host.status.memory, host.status.cpu) = (host.status.disk, CPUCount(millicores: 2000))
        host.status.transparentHugePages = "always"
        host.status.mountOptions = ["discard", "errors=remount-ro", "relatime", "rw"]
        (cluster.record, cluster.hosts) = (record, [host])
        cluster.assign(Double(SimulatedCluster.start.secondsSinceEpoch - 2 * 86400), to: .processStart)
        cluster.assign(Double(30 << 20), to: SkewCheck.memory)
        return cluster
    }

    @Test("A case is found, and its healthy twin is not", arguments: machine + compaction + load)
    func judge(_ test: Case) throws {
        var cluster = Self.cluster()
        for _ in 0..<3 {
            cluster.pass()
            test.change(&cluster)
            cluster.inspect()
        }
        #expect(cluster.codes == test.expected)
        let texts = cluster.findings.map { "\($0.severity.rawValue): \($0.message) \($0.remedy)" }.joined()
        #expect(test.text.isEmpty || texts.contains(test.text), "\(texts)")
        let record = try #require(cluster.record)
        for command in cluster.findings.flatMap(\.remedySteps.commands) where command.arguments[1] == "patch" {
            let patched = try EtcdCluster(document: record.document.merging(patch: Value(json: command.arguments[5])))
            #expect(patched.validate() == [] && patched.spec != record.spec, "\(command)")
        }
    }

    private static let machine: [Case] = [
        Case("a small cluster on an ordinary Debian") { _ in },
        Case("huge pages for a large heap", "HostHugePages", text: "Info: local uses transparent") {
            $0.assign(2e9, to: SkewCheck.memory)
        },
        Case("huge pages under a memory limit", "HostHugePages") { $0.limit(memory: .gibibytes(1)) },
        Case("huge pages only on request") {
            $0.assign(2e9, to: SkewCheck.memory)
            $0.hosts?[0].status.transparentHugePages = "madvise"
        },
        Case(
            "no write barriers", "HostMountOptions", text: "Info: local has the members' data on a file system with no"
        ) {
            $0.hosts?[0].status.mountOptions = ["nobarrier", "rw"]
        },
        Case("a disk stays at one rate", "HostDiskSaturated", text: "Info: the disk of local stays at 125 MiB a second")
        {
            $0.load(mebibytes: [124, 125, 120, 125, 123], wait: 40)
        },
        Case("a fast disk is always busy") { $0.load(mebibytes: [124, 125, 120, 125, 123], wait: 0) },
        Case("a busy disk does more when asked") { $0.load(mebibytes: [60, 125, 90, 200, 70], wait: 40) },
        Case("a disk is busy for three minutes") { $0.load(mebibytes: [125, 125, 125], wait: 40) },
        Case("a quota of 16 GiB", "QuotaVeryLarge", text: #"{"storage":{"quota":"8Gi"}}"#) {
            $0.assign(Double(16 << 30), to: QuotaCheck.quota)
        },
        Case("a quota of 8 GiB") { $0.assign(Double(8 << 30), to: QuotaCheck.quota) },
        Case("150 ms between members", "HeartbeatUnfit", "NetworkSlow", text: #""heartbeatInterval":"500ms""#) {
            $0.record?.spec.args = ["election-timeout": "1000"]
            for index in 0..<3 { $0.measure(LatencyCheck.roundTrip, 0.15, times: 80, at: index) }
        },
        Case("150 ms with the times of that remedy") {
            $0.flags("--heartbeat-interval=500", "--election-timeout=5000")
            for index in 0..<3 { $0.measure(LatencyCheck.roundTrip, 0.15, times: 80, at: index) }
        },
    ]

    private static let compaction: [Case] = [
        Case("nothing compacts", "CompactionMissing", text: #"{"compaction":{"keep":"1h"}}"#) { $0.write(50_000) },
        Case("nothing compacts a few revisions") { $0.write(100) },
        Case("nothing has compacted in the first hour") {
            $0.write(50_000)
            $0.assign(Double(SimulatedCluster.start.secondsSinceEpoch - 3600), to: .processStart)
        },
        Case("only a client compacts") { $0.compact(everySeconds: 300) },
        Case("only etcd compacts") {
            $0.flags("--auto-compaction-retention=5m")
            $0.compact(everySeconds: 300)
        },
        Case("etcd keeps a week, and has not begun") {
            $0.flags("--auto-compaction-retention=168")
            $0.write(50_000)
        },
        Case("etcd and a client compact", "CompactionDoubled", text: "and a client both") {
            $0.record?.spec.args = ["auto-compaction-retention": "8"]
            $0.flags("--auto-compaction-retention=8")
            $0.compact(everySeconds: 300)
        },
        Case("etcd keeps revisions by number, and a client fewer", "CompactionDoubled") {
            $0.record?.spec.args = ["auto-compaction-mode": "revision", "auto-compaction-retention": "100000"]
            $0.flags("--auto-compaction-mode=revision", "--auto-compaction-retention=100000")
            $0.compact(everySeconds: 300)
        },
        Case("etcd and the controller have a rule", "CompactionDoubled", text: #"{"maintenance":null}"#) {
            $0.flags("--auto-compaction-retention=1h")
            $0.keepAnHour()
        },
        Case("only the controller compacts") {
            $0.keepAnHour()
            $0.compact(everySeconds: 300)
            var state = ClusterMaintenanceStatus()
            state.compactedRevision = $0.members[0].values[CompactionCheck.compacted].map { Int64($0) }
            $0.record?.status.maintenance = state
        },
        Case("the controller and a client compact", "CompactionDoubled") {
            $0.keepAnHour()
            $0.compact(everySeconds: 300)
        },
    ]

    private static let load: [Case] = [
        Case("ten logins a second", "LoginsCostly", text: "m2 checks 600 passwords a minute") {
            $0.add(3000, to: RequestCheck.logins, at: 1)
        },
        Case("a login every ten seconds") { $0.add(30, to: RequestCheck.logins, at: 1) },
        Case(
            "each member uses 0.7 of 1 CPU", "CapacityCPUShort", text: "Warning: CPU time is short: if one member fails"
        ) {
            $0.limit(cpu: CPUCount(millicores: 1000))
            for index in 0..<3 { $0.add(210, to: CapacityCheck.cpu, at: index) }
        },
        Case(
            "the same under a limit that is not enforced", "CapacityCPUShort",
            text: "Info: CPU time is short: if one member fails"
        ) {
            $0.limit(cpu: CPUCount(millicores: 1000))
            for index in 0..<3 {
                $0.record?.status.members[index].resources = nil
                $0.add(210, to: CapacityCheck.cpu, at: index)
            }
        },
        Case("each member uses 0.5 of 1 CPU") {
            $0.limit(cpu: CPUCount(millicores: 1000))
            for index in 0..<3 { $0.add(150, to: CapacityCheck.cpu, at: index) }
        },
        Case(
            "one member keeps its machine busy", "CapacityCPUShort",
            text: "Info: CPU time is short: if one member fails"
        ) {
            for index in 0..<3 { $0.add(index == 0 ? 580 : 1, to: CapacityCheck.cpu, at: index) }
        },
        Case("each member has a heap of 400 of 512 MiB", "CapacityMemoryShort", text: #"{"memory":"1Gi"}"#) {
            $0.hosts?[0].status.transparentHugePages = "never"
            $0.limit(memory: .mebibytes(512))
            $0.assign(Double(400 << 20), to: SkewCheck.memory)
        },
        Case("each member answers 20,000 requests a second", "CapacityRequestsShort", text: "30050 requests") {
            for index in 0..<3 { $0.add(6_000_000, to: SkewCheck.requests, at: index) }
        },
        Case("clients stayed at the member that restarted first", "LoadUneven", text: "restart them one after the") {
            for index in 0..<3 { $0.members[index].values[.processStart] = 1000 + 30 * Double(index) }
            $0.members[0].values[SkewCheck.files] = 300
        },
    ]
}

extension SimulatedCluster {
    fileprivate mutating func assign(_ value: Double, to series: MetricSeries) {
        for index in members.indices { members[index].values[series] = value }
    }

    fileprivate mutating func flags(_ flags: String...) {
        for index in members.indices { members[index].arguments = ["etcd"] + flags }
    }

    fileprivate mutating func limit(cpu: CPUCount? = nil, memory: ByteCount? = nil) {
        for index in members.indices {
            let limits = ClusterResources(cpu: cpu, memory: memory)
            record?.status.members[index].settings?.resources = limits
            record?.status.members[index].resources = MemberResourceStatus(enforcing: limits)
        }
    }

    fileprivate mutating func load(mebibytes: [Int64], wait: Int64) {
        var load = HostDiskLoad()
        load.periods = mebibytes.map { rate in
            var period = HostDiskLoad.Period()
            (period.bytesPerSecond, period.busyPercent, period.waitMilliseconds) = (rate << 20, 99, wait)
            return period
        }
        hosts?[0].status.diskLoad = load
    }

    fileprivate mutating func write(_ revisions: Int64) {
        for index in members.indices { members[index].status.revision += revisions }
    }

    fileprivate mutating func compact(everySeconds seconds: Double) {
        write(50_000)
        assign(Double(members[0].status.revision - 20_000), to: CompactionCheck.compacted)
        assign(2 * 86400 / seconds, to: CompactionCheck.compactions)
    }

    fileprivate mutating func keepAnHour() {
        record?.spec.maintenance = ClusterMaintenance()
        record?.spec.maintenance?.compaction = CompactionRule()
    }
}
