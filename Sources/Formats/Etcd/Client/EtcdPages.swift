import Model
import Transport

/// Reads what a member serves over HTTP at its client URL: metrics, profiles and its command line.
public struct EtcdPages: Sendable {
    private let client: EtcdClient

    /// Creates a reader that uses the connection and the time limit of a client.
    public init(_ client: EtcdClient) { self.client = client }

    /// Closes the idle connections for pages, each of which holds more memory than all else that a client has.
    package func close() { client.http.close() }

    /// The number of keys in the member's store, from its metric `etcd_debugging_mvcc_keys_total`.
    ///
    /// It equals a count of the whole keyspace but causes no load. The value was exact on etcd 3.4.23, also after
    /// deletions, compaction and restart. It is nil if the endpoint does not serve this metric.
    ///
    /// - Throws: `EtcdError` if the endpoint does not answer.
    public func keysTotal(timeout: Duration? = nil) async throws(EtcdError) -> Int64? {
        try await metric(MetricSeries("etcd_debugging_mvcc_keys_total"), timeout)
    }

    /// The number of changes of users and roles that the member has applied; nil if it does not serve that metric.
    package func authRevisionMetric() async throws(EtcdError) -> Int64? {
        try await metric(MetricSeries("etcd_debugging_auth_revision"), nil)
    }

    /// How many writes of keys the member has rejected because of an alarm CORRUPT; nil if it serves no metrics.
    package func writesRejectedAsCorrupt() async throws(EtcdError) -> Int64? {
        guard let page = try await page("/metrics", nil) else { return nil }
        let methods: Set<String> = Set([EtcdMethod.put, .txn, .deleteRange].map(\.name))
        let series: MetricSeries = MetricSeries(
            "grpc_server_handled_total", ["grpc_code": ["DataLoss"], "grpc_method": methods])
        let reading: MetricReading = MetricsReader(MetricSelection([series])).read(page)
        return reading.impossibleSeries == nil ? (reading[series] ?? 0).whole : nil
    }

    /// The stacks of the member's goroutines, each with its count; nil if the member does not show them
    /// (`--enable-pprof`).
    ///
    /// - Throws: `EtcdError` if the endpoint does not answer.
    public func goroutineProfile(timeout: Duration? = nil) async throws(EtcdError) -> String? {
        try await page("/debug/pprof/goroutine?debug=1", timeout).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The database size at which the member rejects writes, from its metric `etcd_server_quota_backend_bytes`; -1 if
    /// it is switched off, and nil if the endpoint does not serve it.
    ///
    /// - Throws: `EtcdError` if the endpoint does not answer.
    public func quota(timeout: Duration? = nil) async throws(EtcdError) -> Int64? {
        try await metric(.quota, timeout)
    }

    /// The command line of the member's process, from `/debug/vars`; nil if the endpoint does not serve it.
    ///
    /// Settings from the environment or from a configuration file are not in it.
    ///
    /// - Throws: `EtcdError` if the endpoint does not answer.
    public func commandLine(timeout: Duration? = nil) async throws(EtcdError) -> [String]? {
        guard let page = try await page("/debug/vars", timeout) else { return nil }
        return (try? Value(json: page))?["cmdline"]?.array?.compactMap(\.string)
    }

    /// The syncs of the write-ahead log; nil if the member does not show them soon.
    func syncs() async -> ReadingPace.Syncs? {
        let series: [MetricSeries] = ["count", "sum"].map { MetricSeries("etcd_disk_wal_fsync_duration_seconds_\($0)") }
        guard let page = try? await page("/metrics", .seconds(1)) else { return nil }
        let reading: MetricReading = MetricsReader(MetricSelection(series)).read(page)
        guard let count = reading[series[0]], let seconds = reading[series[1]] else { return nil }
        return ReadingPace.Syncs(count: count, seconds: seconds)
    }

    /// A page that the member serves over HTTP; nil if it does not have it.
    private func page(_ path: String, _ timeout: Duration?) async throws(EtcdError) -> [UInt8]? {
        let response: HTTPClientResponse
        do {
            response = try await client.http.send(HTTPClientRequest(path: path, timeout: timeout ?? client.timeout))
        } catch {
            let code: EtcdError.Code =
                switch error.kind {
                case .cancelled: .cancelled
                case .deadlineExceeded: .timeout
                case .invalidRequest: .invalidArgument
                case .tooLong: .malformedResponse
                case .unavailable: .unavailable
                }
            throw EtcdError(
                code, error.message, endpoint: client.endpoint.url, wasSent: error.wasSent, isIdempotent: true)
        }
        return response.status == 200 ? response.body : nil
    }

    /// The value of a series; nil if the member does not serve it, or if it is impossible.
    private func metric(_ series: MetricSeries, _ timeout: Duration?) async throws(EtcdError) -> Int64? {
        try await page("/metrics", timeout).flatMap { MetricsReader(MetricSelection([series])).read($0)[series]?.whole }
    }
}
