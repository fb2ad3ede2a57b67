public import Model
import Transport

/// Serves who does what at the gateways of a cluster: `GET .../etcdclusters/NAME/traffic`.
public struct TrafficSource: Sendable {
    private let read: @Sendable (_ cluster: String, _ namespace: String) async throws -> ClusterTraffic?

    /// Creates a source from a function that returns nil for an unknown cluster.
    public init(_ read: @escaping @Sendable (_ cluster: String, _ namespace: String) async throws -> ClusterTraffic?) {
        self.read = read
    }

    /// The source of a server without clusters.
    public static let nothing: TrafficSource = TrafficSource { _, _ in nil }

    /// The action whose right a reader needs.
    static func action(on cluster: String, in namespace: String) -> AccessAttributes {
        AccessAttributes(.get, EtcdCluster.kind, namespace: namespace, name: cluster, subresource: "traffic")
    }

    /// Responds with the traffic; only a user who may list keys gets their names.
    func respond(
        _ request: HTTPServerRequest, _ name: String, in namespace: String, showsKeys: Bool
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "GET" else { throw .methodNotAllowed }
        let found: ClusterTraffic?
        do {
            found = try await read(name, namespace)
        } catch {
            throw APIStatus(.serviceUnavailable, "the gateways cannot be read: \(error)")
        }
        guard var traffic = found else {
            throw APIStatus(
                .notFound, "\(EtcdCluster.kind.qualifiedPlural) \"\(name)\" not found",
                details: APIStatus.Details(EtcdCluster.kind, name: name))
        }
        traffic.hidesKeys = !showsKeys
        if !showsKeys { traffic.traffic = traffic.traffic.map(Self.withoutKeys) }
        var response = HTTPServerResponse.json(traffic.encoded)
        response.headers.append(HTTPServerField("Cache-Control", "no-store"))
        return response
    }

    /// The report with no longer names than the prefixes that the keyspace report shows to every reader.
    private static func withoutKeys(_ report: TrafficReport) -> TrafficReport {
        var report = report
        (report.readKeys, report.writtenKeys) = ([], [])
        for index in report.slowRequests.indices { report.slowRequests[index].key = "" }
        for index in report.largeRequests.indices { report.largeRequests[index].key = "" }
        guard report.prefixDepth ?? 0 > 2 else { return report }
        report.resources = []
        for index in report.clients.indices {
            (report.clients[index].prefix, report.clients[index].heavyPrefix) = ("", "")
        }
        return report
    }
}
