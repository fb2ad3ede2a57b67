import Model

@testable import Inspectors

/// Three members whose figures follow a load, and a checkup that judges them every five minutes.
struct SimulatedCluster {
    /// One member with its figures.
    struct Member {
        var status: StatusSample
        var values: [MetricSeries: Double] = [:]
        var arguments = ["etcd", "--logger=zap"]
        var isSilent = false
        var v2Store = V2StoreContent.noKeys
    }

    static let start = Timestamp(secondsSinceEpoch: 1_800_000_000)
    var time = Self.start
    var members: [Member]
    var list: [ListedMember]
    var record: EtcdCluster?
    var backups: [EtcdBackup]?
    var hosts: [EtcdHost]?
    var keyspace: Evidence<KeyspaceReport> = .notAsked
    var writes: Evidence<WriteReport> = .notAsked
    var settings: [String: CheckSettings] = [:]
    var memory = CheckupMemory()
    var findings: [Finding] = []

    init(_ count: Int = 3, version: String = "3.5.37") {
        members = (1...count).map { number in
            var member = Member(
                status: StatusSample(
                    clusterID: 7, memberID: MemberID(UInt64(number)), version: version, leader: 1, raftTerm: 2,
                    raftIndex: 10,
                    raftAppliedIndex: 10, revision: 5, dbSize: 10 << 20, dbSizeInUse: 8 << 20, isLearner: false))
            member.values = [
                .processStart: 1000, QuotaCheck.quota: 2_147_483_648, SkewCheck.files: 30,
                MetricSeries("process_max_fds"): 1024, MetricSeries("etcd_server_has_leader"): 1,
                MetricSeries("etcd_server_proposals_pending"): 2, RaftCheck.leaderChanges: 1,
                CompactionCheck.compacted: -1, CompactionCheck.compactions: 0, WatchCheck.slow: 0,
            ]
            return member
        }
        list = (1...count).map { number in
            ListedMember(
                id: MemberID(UInt64(number)), name: "m\(number)", peerURLs: ["http://10.0.0.\(number):2380"],
                clientURLs: ["http://10.0.0.\(number):2379"], isLearner: false)
        }
    }

    /// Adds durations that a member measured.
    mutating func measure(_ histogram: LatencyHistogram, _ seconds: Double, times: Double, at index: Int) {
        for edge in histogram.edges {
            members[index].values[edge.series, default: 0] += edge.seconds >= seconds ? times : 0
        }
        members[index].values[histogram.count, default: 0] += times
    }

    private static let ordinaryWrites: [(seconds: Double, times: Double)] = [(0.008, 9920), (0.032, 80)]

    /// Takes back what the log of a member stored in the last five minutes.
    mutating func rest(at index: Int) {
        for (seconds, times) in Self.ordinaryWrites {
            measure(LatencyCheck.fsync, seconds, times: -times, at: index)
        }
    }

    /// Lets five minutes of ordinary load pass.
    ///
    /// The figures are the worst that healthy clusters reached on a busy machine.
    mutating func pass() {
        time = time + .seconds(300)
        for index in members.indices {
            for (seconds, times) in Self.ordinaryWrites {
                measure(LatencyCheck.fsync, seconds, times: times, at: index)
            }
            measure(LatencyCheck.commit, 0.032, times: 990, at: index)
            measure(LatencyCheck.commit, 0.128, times: 10, at: index)
            measure(LatencyCheck.roundTrip, 0.003, times: 38, at: index)
            measure(LatencyCheck.roundTrip, 0.05, times: 2, at: index)
            add(10_000, to: RequestCheck().series[0], at: index)
            add(3, to: RequestCheck().series[1], at: index)
            add(10_000, to: RaftCheck.agreed, at: index)
        }
    }

    /// Adds to a counter of a member.
    mutating func add(_ value: Double, to series: MetricSeries, at index: Int) {
        members[index].values[series, default: 0] += value
    }

    /// The evidence that the members give now.
    var evidence: CheckupEvidence {
        let seen = members.enumerated().map { index, member in
            var seen = CheckupMember(
                name: "m\(index + 1)", id: member.status.memberID, endpoint: "http://10.0.0.\(index + 1):2379",
                isLearner: member.status.isLearner)
            guard !member.isSilent else {
                seen.status = .failed(EvidenceFailure(.unreachable, "connection refused"))
                return seen
            }
            seen.status = .answered(member.status)
            var reading = MetricReading(CheckCatalogue.selection)
            for (place, series) in CheckCatalogue.selection.series.enumerated() {
                if let value = member.values[series] { reading.add(value, at: place) }
            }
            seen.metrics = .answered(reading)
            seen.list = .answered(list)
            seen.v2Store = .answered(member.v2Store)
            seen.process = .answered(ProcessReport(arguments: member.arguments))
            return seen
        }
        var evidence = CheckupEvidence(CheckupObservation(takenAt: time, members: seen), cluster: record)
        (evidence.backups, evidence.hosts) = (backups, hosts)
        (evidence.keyspace, evidence.writes) = (keyspace, writes)
        return evidence
    }

    /// Judges the members as they are now.
    @discardableResult
    mutating func inspect(isRequested: Bool = false) -> Judgement {
        let judgement = CheckupInspector(settings: settings).inspect(
            evidence, &memory, earlier: findings, isRequested: isRequested)
        findings = judgement.findings
        return judgement
    }

    /// The codes of the open findings.
    var codes: [String] { findings.map(\.code.rawValue).sorted() }
}
