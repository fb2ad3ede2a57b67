package import Model

/// What the metrics of members say about clients that read or watch.
///
/// Status, the member list, leases and `/health` count in neither series (etcd 3.4 to 3.7).
package struct ClientReads: Sendable {
    private static let ranges: MetricSeries = MetricSeries("grpc_server_started_total", ["grpc_method": ["Range"]])
    private static let streams: MetricSeries = MetricSeries("etcd_debugging_mvcc_watch_stream_total")
    package static let selection: MetricSelection = MetricSelection([ranges, streams])

    private let readings: [String: MetricReading]

    /// Takes the readings of ``selection`` by the name of the member.
    package init(_ readings: [String: MetricReading]) { self.readings = readings }

    /// Whether a watch is open, or a key was read; the controller must have read none in between.
    package func showsReaders(since former: ClientReads) -> Bool {
        readings.contains { name, now in
            guard let before = former.readings[name] else { return false }
            return now[Self.streams] ?? 0 > 0 || now[Self.ranges] ?? 0 > before[Self.ranges] ?? 0
        }
    }
}
