package import Model

/// Turns the observations of one cluster into samples of its trends; it remembers the counters of the last ones.
package struct TrendSampler: Sendable {
    /// The counters of a cluster at a health probe.
    private struct Counters: Sendable {
        let time: Timestamp
        let clusterID: ClusterID
        let revision: Int64
        let index: UInt64
        let term: UInt64
    }

    /// Members are probed at least once a minute, so a longer time between two probes is a gap.
    private static let longestProbePause: Duration = .seconds(90)
    /// A checkup says too little about a longer time.
    private static let longestCheckupPause: Duration = .seconds(3900)

    private static let keys: MetricSeries = MetricSeries("etcd_debugging_mvcc_keys_total")
    private static let memory: MetricSeries = MetricSeries("process_resident_memory_bytes")
    private static let cpu: MetricSeries = MetricSeries("process_cpu_seconds_total")
    private static let failures: MetricSeries = MetricSeries("grpc_server_handled_total", RequestKind.failures)

    /// The series of `/metrics` that the samples need.
    static let series: [MetricSeries] =
        [keys, memory, cpu, failures, SkewCheck.requests, SkewCheck.memory, ReadJudge.watches]
        + LatencyCheck.fsync.series + LatencyCheck.commit.series

    private var counters: Counters?
    private var checkup: CheckupObservation?

    /// Creates a sampler that has seen nothing.
    package init() {}

    package mutating func sample(of health: HealthObservation) -> TrendSample {
        let own = health.members.filter { !health.isForeign($0) }
        let statuses = own.compactMap { $0.status.answer?.answer }
        let earlier = counters
        // A member without a leader may raise its term again and again, and wins no election by that.
        let led = statuses.filter { $0.leader != .noMember }
        if let first = led.first {
            counters = Counters(
                time: health.takenAt, clusterID: first.clusterID, revision: led.map(\.revision).max() ?? 0,
                index: led.map(\.raftIndex).max() ?? 0, term: led.map(\.raftTerm).max() ?? 0)
        }
        let pause = earlier.map { health.takenAt - $0.time } ?? .zero
        let follows = !led.isEmpty && pause > .zero && pause <= Self.longestProbePause
        var sample = TrendSample(at: health.takenAt, after: follows ? earlier?.time : nil)
        guard !own.isEmpty else { return sample }
        let reads = own.filter { !$0.isLearner }.compactMap { $0.linearizableRead.answer?.seconds }.sorted()
        sample.values[.serving] = Double(reads.count)
        sample.values[.latency] = reads.isEmpty ? nil : reads[reads.count / 2]
        sample.values[.peakLatency] = reads.last
        sample.values[.size] = statuses.map { Double($0.dbSize) }.max()
        sample.values[.used] = statuses.map { Double($0.dbSizeInUse) }.max()
        sample.values[.keys] = own.compactMap(\.keyCount).filter { !$0.isStale(at: health.takenAt) }.map {
            Double($0.keys)
        }.max()
        if let quota = health.quota?.bytes, quota > 0, !statuses.isEmpty { sample.values[.quota] = Double(quota) }
        guard !led.isEmpty, let earlier, let counters, counters.clusterID == earlier.clusterID,
            counters.term >= earlier.term, counters.index >= earlier.index
        else { return sample }
        sample.values[.elections] = Double(counters.term - earlier.term)
        // Each revision needs a raft entry, so more of them are the raised revision of a restore or recovery.
        let revisions = Double(counters.revision) - Double(earlier.revision)
        if follows, revisions >= 0, revisions <= Double(counters.index - earlier.index) + Self.unappliedEntries {
            sample.values[.writes] = revisions / pause.seconds
        }
        return sample
    }

    /// etcd refuses proposals while more committed entries than this wait to be applied
    /// (`maxGapBetweenApplyAndCommitIndex`).
    private static let unappliedEntries: Double = 5000

    package mutating func sample(of observation: CheckupObservation) -> TrendSample {
        var evidence = CheckupEvidence(observation)
        let pause = checkup.map { observation.takenAt - $0.takenAt } ?? .zero
        if pause > .zero, pause <= Self.longestCheckupPause { evidence.earlier = checkup }
        checkup = observation
        let readings = evidence.readings
        // The counters of a member that has restarted do not cover the whole time.
        let steady = readings.filter { $0.earlier != nil }
        var sample = TrendSample(at: observation.takenAt, after: steady.isEmpty ? nil : evidence.earlier?.takenAt)
        sample.values[.keys] = readings.compactMap { $0[Self.keys] }.max()
        sample.values[.memory] = readings.compactMap { $0[Self.memory] }.max()
        sample.values[.heap] = readings.compactMap { $0[SkewCheck.memory] }.max()
        let cpu = steady.compactMap { $0.growth(of: Self.cpu) }.max().map { $0 / pause.seconds }
        (sample.values[.cpu], sample.values[.peakCPU]) = (cpu, cpu)
        let voters = steady.filter { !$0.member.isLearner }
        sample.values[.fsync] = voters.compactMap { Self.p99(of: LatencyCheck.fsync, $0) }.max()
        sample.values[.commit] = voters.compactMap { Self.p99(of: LatencyCheck.commit, $0) }.max()
        // A sum without a member that serves would look like less load.
        let answering = observation.members.count { $0.status.answer != nil || $0.metrics.answer != nil }
        func sum(_ values: [Double?]) -> Double? {
            let known = values.compactMap(\.self)
            return known.count == answering && answering > 0 ? known.reduce(0, +) : nil
        }
        sample.values[.watches] = sum(readings.map { $0[ReadJudge.watches] })
        guard let requests = sum(steady.map { $0.growth(of: SkewCheck.requests) }) else { return sample }
        sample.values[.requests] = requests / pause.seconds
        sample.values[.failures] = steady.compactMap { $0.growth(of: Self.failures) }.reduce(0, +) / pause.seconds
        return sample
    }

    /// The 99th percentile in seconds, interpolated within its bucket like Prometheus's `histogram_quantile`; nil
    /// without samples.
    private static func p99(of histogram: LatencyHistogram, _ reading: CheckupEvidence.Reading) -> Double? {
        guard let samples = reading.growth(of: histogram.count), samples > 0 else { return nil }
        let rank = samples * 0.99
        var lower = (seconds: 0.0, count: 0.0)
        for edge in histogram.edges {
            guard let count = reading.growth(of: edge.series) else { return nil }
            if count >= rank {
                return lower.seconds + (edge.seconds - lower.seconds) * (rank - lower.count) / (count - lower.count)
            }
            lower = (edge.seconds, count)
        }
        return lower.seconds
    }
}
