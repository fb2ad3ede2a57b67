import Model
import Store
import Transport

/// Serves the figures of clusters over time: `GET .../etcdclusters/NAME/trends`, and `GET /trends` for several.
///
/// `range` is the time up to now, `step` the time of one value, and `metrics` a list with commas.
struct TrendEndpoint: Sendable {
    /// The most clusters in one request.
    private static let mostClusters: Int = 200
    /// The most values in one answer; a whole day of one cluster has about a quarter.
    private static let mostValues: Double = 100_000

    let access: AccessControl
    let store: RecordStore
    let source: TrendSource

    /// The action whose right a reader needs.
    static func action(on cluster: String, in namespace: String) -> AccessAttributes {
        AccessAttributes(.get, EtcdCluster.kind, namespace: namespace, name: cluster, subresource: "trends")
    }

    func respond(
        _ request: HTTPServerRequest, _ name: String, in namespace: String
    ) async throws(APIStatus) -> HTTPServerResponse {
        let query = try Self.query(of: request, clusters: 1)
        guard let cluster = try await metadata(of: name, in: namespace),
            let trends = await source.read([cluster], query, false).first
        else {
            throw APIStatus(
                .notFound, "\(EtcdCluster.kind.qualifiedPlural) \"\(name)\" not found",
                details: APIStatus.Details(EtcdCluster.kind, name: name))
        }
        return .json(trends.encoded)
    }

    /// Responds with the trends of the `clusters`, each as `NAMESPACE/NAME`.
    ///
    /// A cluster that the user may not read is left out like one that does not exist. Controllers ask each other with
    /// `own=true`.
    func respond(_ request: HTTPServerRequest, of requester: Requester) async throws(APIStatus) -> HTTPServerResponse {
        let names = (request.query("clusters") ?? "").split(separator: ",")
        guard (1...Self.mostClusters).contains(names.count) else {
            throw APIStatus(
                .badRequest,
                "clusters: name between 1 and \(Self.mostClusters) clusters, as in default/orders,shop/carts")
        }
        let query = try Self.query(of: request, clusters: names.count)
        var clusters: [ObjectMeta] = []
        for name in names {
            let parts = name.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2, !parts.contains("") else {
                throw APIStatus(.badRequest, "clusters: \"\(name.inert)\" is not NAMESPACE/NAME")
            }
            guard access.refusal(of: Self.action(on: parts[1], in: parts[0]), to: requester) == nil,
                let cluster = try await metadata(of: parts[1], in: parts[0])
            else { continue }
            clusters.append(cluster)
        }
        return .json(["items": await source.read(clusters, query, request.isOn("own")).encoded])
    }

    private func metadata(of name: String, in namespace: String) async throws(APIStatus) -> ObjectMeta? {
        try await answering { () async throws(StoreError) in
            try await store.find(EtcdCluster.self, named: name, in: namespace)?.metadata
        }
    }

    private static func query(of request: HTTPServerRequest, clusters: Int) throws(APIStatus) -> TrendQuery {
        guard request.method == "GET" || request.method == "HEAD" else { throw .methodNotAllowed }
        func duration(_ name: String) throws(APIStatus) -> Duration? {
            guard let text = request.query(name), !text.isEmpty else { return nil }
            guard let duration = Duration(goText: text), duration >= .seconds(60), duration <= TrendQuery.hoursKept
            else {
                throw APIStatus(.badRequest, "\(name): \"\(text.inert)\" is not a duration between 1m and 720h")
            }
            return duration
        }
        let names = (request.query("metrics") ?? "").split(separator: ",").map(String.init)
        if let unknown = names.first(where: { TrendMetric(rawValue: $0) == nil }) {
            let known = TrendMetric.allCases.map(\.rawValue).joined(separator: ", ")
            throw APIStatus(.badRequest, "metrics: \"\(unknown.inert)\" is not a metric; use some of \(known)")
        }
        let query = TrendQuery(
            last: try duration("range") ?? TrendQuery.minutesKept, step: try duration("step"),
            metrics: TrendMetric.allCases.filter { names.isEmpty || names.contains($0.rawValue) })
        guard query.range / query.step * Double(query.metrics.count * clusters) <= mostValues else {
            throw APIStatus(
                .badRequest,
                "the answer would have more than \(Int(mostValues)) values; use a longer step, or fewer metrics or clusters"
            )
        }
        return query
    }
}
