import Glibc
import Model
import Transport

/// Reads what a member serves over HTTP at its client URL: metrics, profiles and its command line.
public struct EtcdPages: Sendable {
    private let client: EtcdClient

    /// Creates a reader that uses the connection and the time limit of a client.
    public init(_ client: EtcdClient) { self.client = client }

    /// The number of keys in the member's store, from its metric `etcd_debugging_mvcc_keys_total`.
    ///
    /// It equals a count of the whole keyspace but causes no load. The value was exact on etcd 3.4.23, also after
    /// deletions, compaction and restart. It is nil if the endpoint does not serve this metric.
    ///
    /// - Throws: `EtcdError` if the endpoint does not answer.
    public func keysTotal(timeout: Duration? = nil) async throws(EtcdError) -> Int64? {
        guard let text = try await page("/metrics", timeout) else { return nil }
        return Self.metric("etcd_debugging_mvcc_keys_total", in: text).map { Int64($0) }
    }

    /// The number of changes of users and roles that the member has applied; nil if it does not serve that metric.
    package func authRevisionMetric() async throws(EtcdError) -> Int64? {
        let page = try await page("/metrics", nil)
        return page.flatMap { Self.metric("etcd_debugging_auth_revision", in: $0) }.flatMap { Int64(exactly: $0) }
    }

    /// How many writes of keys the member has rejected because of an alarm CORRUPT; nil if it serves no metrics.
    package func writesRejectedAsCorrupt() async throws(EtcdError) -> Int64? {
        guard let page = try await page("/metrics", nil) else { return nil }
        let names = [EtcdMethod.put, .txn, .deleteRange].map {
            "grpc_server_handled_total{grpc_code=\"DataLoss\",grpc_method=\"\($0.name)\","
                + "grpc_service=\"\($0.service)\",grpc_type=\"unary\"}"
        }
        return Int64(exactly: names.compactMap { Self.metric($0, in: page) }.reduce(0, +))
    }

    /// The stacks of the member's goroutines, each with its count; nil if the member does not show them
    /// (`--enable-pprof`).
    ///
    /// - Throws: `EtcdError` if the endpoint does not answer.
    public func goroutineProfile(timeout: Duration? = nil) async throws(EtcdError) -> String? {
        try await page("/debug/pprof/goroutine?debug=1", timeout)
    }

    /// The database size at which the member rejects writes, from its metric `etcd_server_quota_backend_bytes`; nil if
    /// the endpoint does not serve it.
    ///
    /// - Throws: `EtcdError` if the endpoint does not answer.
    public func quota(timeout: Duration? = nil) async throws(EtcdError) -> Int64? {
        let page = try await page("/metrics", timeout)
        return page.flatMap { Self.metric("etcd_server_quota_backend_bytes", in: $0) }.map { Int64($0) }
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

    /// A page that the member serves over HTTP; nil if it does not have it.
    private func page(_ path: String, _ timeout: Duration?) async throws(EtcdError) -> String? {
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
        return response.status == 200 ? response.text : nil
    }

    /// The value of a metric without labels, in the text format of Prometheus.
    private static func metric(_ name: String, in text: String) -> Double? {
        // A cut-over waits for this, and a search among characters takes many times longer.
        ("\n" + text).withCString { page in
            guard let line = strstr(page, "\n\(name) ") else { return nil }
            let value = line + name.utf8.count + 2
            var end: UnsafeMutablePointer<CChar>?
            let number = strtod(value, &end)
            return end == value ? nil : number
        }
    }
}
