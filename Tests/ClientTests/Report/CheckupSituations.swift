import Inspectors
import Model

/// Troubles of a cluster that give every finding of the checkup.
struct CheckupSituations {
    /// One trouble: values of series in every round, and other changes.
    private struct Trouble {
        var slow = ""
        var rising: [String] = []
        var values: [String: Double] = [:]
        var version = "3.5.37"
        var flags: [String] = []
        var growth: Int64 = 0
        var size: Int64 = 10 << 20
        var hasGhost = false
        var voters = 3
        var isIdle = false
        var hasMetrics = true
        var fileSystem = "nfs4"
        var soaring: [String] = []
        var quota = 2_147_483_648.0
        var revision: Int64 = 5
    }

    private static let troubles = [
        Trouble(slow: "wal_fsync"), Trouble(slow: "backend_commit"), Trouble(slow: "round_trip"),
        Trouble(rising: ["leader_changes", "heartbeat_send", "proposals_failed", "handled_total"]),
        Trouble(values: ["proposals_pending": 50, "quota_backend": 1e9]),
        Trouble(values: ["open_fds": 900]), Trouble(version: "3.5.1"), Trouble(flags: ["--unsafe-no-fsync"]),
        Trouble(growth: 200 << 20), Trouble(size: 1800 << 20), Trouble(hasGhost: true), Trouble(voters: 4),
        Trouble(isIdle: true, fileSystem: "tmpfs"), Trouble(version: "3.4.23"), Trouble(hasMetrics: false),
        Trouble(values: ["heap_inuse": 4e9]), Trouble(soaring: ["cpu_seconds", "handled_total"]),
        Trouble(quota: 2e10), Trouble(flags: ["--auto-compaction-retention=1"], soaring: ["compact"]),
        Trouble(revision: 1 << 20), Trouble(values: ["slow_watcher": 5000]),
    ]

    /// All findings about a cluster.
    static func findings(about cluster: EtcdCluster) -> [Finding] {
        var cluster = cluster
        cluster.spec.tls = ClusterTLS()
        cluster.spec.tls?.secretRef = LocalReference(name: "tls")
        cluster.status.tls = ClusterTLSStatus()
        cluster.status.tls?.expires = ReportFixtures.now + .seconds(86_400)
        for index in cluster.status.members.indices {
            cluster.status.members[index].settings = MemberSettings()
            cluster.status.members[index].settings?.resources = ClusterResources(
                cpu: CPUCount(millicores: 1000), memory: .gibibytes(1))
        }
        return troubles.flatMap { findings(about: cluster, $0) }
    }

    private static func findings(about cluster: EtcdCluster, _ trouble: Trouble) -> [Finding] {
        var memory = CheckupMemory()
        var all: [Finding] = []
        for round in 1...8 {
            var evidence = CheckupEvidence(observation(Int64(round), trouble), cluster: cluster)
            evidence.backups = ([(7200, 9000), (60, 100)] as [(Int64, Int64)]).map { seconds, keys in
                var backup = ReportFixtures.backup("orders-\(seconds)", finished: seconds)
                backup.status.keys = keys
                return backup
            }
            var host = EtcdHost()
            host.metadata = ObjectMeta(name: "local")
            host.status.disk = HostCapacity(total: .gibibytes(10), available: .mebibytes(1))
            host.status.memory = HostCapacity(total: .gibibytes(10), available: .mebibytes(1))
            host.status.fsyncDuration = .seconds(9)
            host.status.clockOffset = 60_000
            host.status.fileSystem = trouble.fileSystem
            (host.status.transparentHugePages, host.status.mountOptions) = ("always", ["nobarrier"])
            var period = HostDiskLoad.Period()
            (period.bytesPerSecond, period.busyPercent, period.waitMilliseconds) = (1 << 27, 100, 50)
            host.status.diskLoad = HostDiskLoad()
            host.status.diskLoad?.periods = Array(repeating: period, count: HostDiskLoad.keptPeriods)
            evidence.hosts = [host]
            (evidence.keyspace, evidence.writes) = (.answered(keyspace), .answered(writes))
            all += CheckupInspector().inspect(evidence, &memory, isRequested: true).findings
        }
        return all
    }

    /// A database with every trouble that the keyspace check knows.
    private static var keyspace: KeyspaceReport {
        var report = KeyspaceReport()
        (report.time, report.bytes) = (ReportFixtures.now, .gibibytes(4))
        report.previous = KeyspaceMark()
        report.previous?.time = ReportFixtures.now - .seconds(60)
        var key = KeyspaceKey()
        (key.key, key.bytes, key.writes, key.previousWrites) = ("a", .gibibytes(1), 1 << 40, 0)
        (report.largestKeys, report.mostWrittenKeys) = ([key], [key])
        var prefix = KeyspacePrefix()
        (prefix.prefix, prefix.keys) = ("/a/", 1 << 40)
        (prefix.use, prefix.bytes) = (.unread, .gibibytes(1))
        (report.prefixes, report.reads) = ([prefix], KeyspaceReads())
        report.leases.largestKeys = 1 << 40
        report.cold = ColdKeys()
        report.cold?.bytes = .gibibytes(4)
        return report
    }

    /// A watch that has seen very many writes to one prefix.
    private static var writes: WriteReport {
        var prefix = WrittenPrefix()
        (prefix.prefix, prefix.writes) = ("/a/", 1 << 20)
        var report = WriteReport()
        (report.duration, report.writes, report.prefixes) = (.seconds(10), prefix.writes, [prefix])
        return report
    }

    private static func observation(_ round: Int64, _ trouble: Trouble) -> CheckupObservation {
        let list = (1...trouble.voters).map { number in
            let isGhost = trouble.hasGhost && number == 1
            return ListedMember(
                id: MemberID(UInt64(number)), name: isGhost ? "" : "orders-\(number)",
                peerURLs: ["http://127.0.0.1:\(number)"],
                clientURLs: isGhost ? [] : ["http://127.0.0.1:9\(number)"], isLearner: false)
        }
        let members = (1...3).map { number in
            var member = CheckupMember(
                name: "orders-\(number - 1)", id: MemberID(UInt64(number)), endpoint: "http://127.0.0.1:9\(number)",
                isLearner: false)
            let used = (8 << 20) + trouble.growth * round
            member.status = .answered(
                StatusSample(
                    clusterID: 7, memberID: MemberID(UInt64(number)), version: number == 1 ? trouble.version : "3.5.37",
                    leader: 1,
                    raftTerm: 2, raftIndex: 10, raftAppliedIndex: 10, revision: trouble.revision,
                    dbSize: max(trouble.size, used),
                    dbSizeInUse: used, isLearner: false))
            var reading = MetricReading(CheckCatalogue.selection)
            for (place, series) in CheckCatalogue.selection.series.enumerated() {
                reading.add(value(of: series, Double(round), number, trouble), at: place)
            }
            member.metrics = trouble.hasMetrics ? .answered(reading) : .failed(EvidenceFailure(.other, "it failed"))
            member.list = .answered(list)
            member.lostPeers = trouble.slow == "round_trip" && number == 2 ? [3] : []
            member.v2Store = .answered(trouble.version == "3.4.23" ? .keys(below: "/service") : .noKeys)
            member.process = .answered(ProcessReport(arguments: ["etcd"] + trouble.flags))
            return member
        }
        return CheckupObservation(takenAt: ReportFixtures.now + .seconds(round * 600), members: members)
    }

    private static func value(
        of series: MetricSeries, _ round: Double, _ member: Int, _ trouble: Trouble
    ) -> Double {
        if trouble.isIdle, series.name.contains("wal_fsync") { return 0 }
        if let edge = series.labels["le"]?.first.flatMap({ Double($0) }) {
            let isSlow = !trouble.slow.isEmpty && series.name.contains(trouble.slow)
            return edge > (isSlow ? 2 : 0.004) ? 10_000 * round : 0
        }
        if trouble.soaring.contains(where: series.name.contains) { return 1e8 * round }
        if series.name.contains("compaction") { return 0 }
        if series.name.hasSuffix("_count") { return 10_000 * round }
        if trouble.rising.contains(where: series.name.contains) { return 1000 * round }
        // Only the first member differs from the others.
        if member == 1, let value = trouble.values.first(where: { series.name.contains($0.key) }) { return value.value }
        return ["process_max_fds": 350, "etcd_server_quota_backend_bytes": trouble.quota][series.name] ?? 1
    }
}
