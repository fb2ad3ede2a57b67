import Etcd
import Model

extension MemberGauges {
    private static let keyCount: MetricSeries = MetricSeries("etcd_debugging_mvcc_keys_total")
    static let startTime: MetricSeries = MetricSeries("process_start_time_seconds")
    /// A member counts a compaction once for its index, and at the end for its database.
    private static let begun: MetricSeries = MetricSeries(
        "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_count")
    private static let ended: MetricSeries = MetricSeries(
        "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count")
    private static let revision: MetricSeries = MetricSeries("etcd_debugging_mvcc_compact_revision")
    private static let endTime: MetricSeries = MetricSeries("etcd_debugging_mvcc_db_compaction_last")
    private static let reader: MetricsReader = MetricsReader(
        MetricSelection([keyCount, startTime, begun, ended, revision, endTime]))

    static func start(in reading: MetricReading) -> Timestamp? {
        guard let seconds = reading[startTime], (0..<9e9).contains(seconds) else { return nil }
        return Timestamp(secondsSinceEpoch: 0) + .milliseconds((seconds * 1000).whole)
    }

    /// Reads the page `/metrics`; a number that no member can have is unknown.
    init(metrics page: [UInt8]) {
        self.init()
        let reading: MetricReading = Self.reader.read(page)
        func number(_ series: MetricSeries, below limit: Double = 1e18) -> Int64? {
            reading[series].flatMap { (0..<limit).contains($0) ? $0.whole : nil }
        }
        keys = number(Self.keyCount)
        start = Self.start(in: reading)
        guard let begun = number(Self.begun), begun == number(Self.ended) else { return }
        compactions = begun
        guard begun > 0, let revision = number(Self.revision), let end = number(Self.endTime, below: 9e9) else {
            return
        }
        compaction = Compaction(revision: revision, end: Timestamp(secondsSinceEpoch: end))
    }
}
