import Etcd
import Model

/// The last compaction of a member since its start, as its `/metrics` show it.
enum MemberCompaction: Sendable, Equatable {
    /// The compaction has begun, and its hash does not exist yet.
    case running
    /// The history up to a revision was removed; `end` is in whole seconds of the member's clock.
    case finished(revision: Int64, end: Timestamp)

    /// A member counts a compaction of its index at the beginning, and that of its database at the end.
    private static let begun = MetricSeries("etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_count")
    private static let ended = MetricSeries("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count")
    private static let revision = MetricSeries("etcd_debugging_mvcc_compact_revision")
    private static let endTime = MetricSeries("etcd_debugging_mvcc_db_compaction_last")
    private static let reader = MetricsReader(MetricSelection([begun, ended, revision, endTime]))

    /// Reads the page `/metrics`; nil if the member has not compacted, or if the page does not show it.
    init?(metrics page: [UInt8]) {
        let reading = Self.reader.read(page)
        func number(_ series: MetricSeries) -> Int64? { reading[series].flatMap { Int64(exactly: $0) } }
        guard let begun = number(Self.begun), begun > 0, let ended = number(Self.ended),
            let revision = number(Self.revision), let end = number(Self.endTime)
        else { return nil }
        self = begun == ended ? .finished(revision: revision, end: Timestamp(secondsSinceEpoch: end)) : .running
    }
}
