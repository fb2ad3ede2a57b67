public import Etcd
public import Model

extension WriteReport {
    /// The length of the list, which limits the size of the record.
    private static let prefixCount = 10

    /// Watches the writes to all keys of a cluster for a short time.
    ///
    /// - Parameters:
    ///   - client: The member that sends the writes.
    ///   - source: Its name, for the report.
    ///   - limit: When the watch ends.
    /// - Returns: The report.
    /// - Throws: `EtcdError` if the member does not send them.
    public static func watch(
        _ client: EtcdClient, named source: String, limit: WriteSample.Limit = WriteSample.Limit()
    ) async throws -> WriteReport {
        var report = WriteReport()
        (report.time, report.source) = (Timestamp.now.wholeSeconds, source)
        let sample = try await client.sampleWrites(by: .kubernetes, limit: limit)
        report.duration = .milliseconds(sample.duration.nanoseconds / 1_000_000)
        report.writes = Int64(sample.total.writes)
        report.prefixes = sample.prefixes.prefix(prefixCount).map { WrittenPrefix($0) }
        return report
    }
}

extension WrittenPrefix {
    fileprivate init(_ prefix: WriteSample.Prefix) {
        self.init()
        self.prefix = EtcdKey(prefix.name).label
        (writes, deletions) = (Int64(prefix.writes), Int64(prefix.deletions))
        bytes = ByteCount(Int64(prefix.bytes))
    }
}
