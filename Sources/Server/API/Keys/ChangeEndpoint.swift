import Kubernetes
import Model
import Transport

/// Serves the keys that changed between two states of a cluster: `GET .../etcdclusters/NAME/changes`.
///
/// The list needs the right to read keys. Diffs show values, so they need the same rights as values and are masked alike.
struct ChangeEndpoint: Sendable {
    let access: AccessControl
    let keys: ClusterKeys

    /// The action of a request, as the audit log names it.
    static func action(of request: HTTPServerRequest, _ cluster: String, in namespace: String) -> AccessAttributes {
        request.isOn("diff")
            ? KeyEndpoint.reading(cluster, in: namespace, isRevealed: request.isOn("reveal"))
            : KeyEndpoint.listing(cluster, in: namespace)
    }

    func respond(
        _ request: HTTPServerRequest, _ cluster: String, in namespace: String, of requester: Requester
    ) async throws(APIStatus) -> HTTPServerResponse {
        let query = try Self.query(request, cluster, in: namespace)
        try access.require(KeyEndpoint.listing(cluster, in: namespace), of: requester)
        if query.readsValues { try access.require(KeyEndpoint.reading(cluster, in: namespace), of: requester) }
        let stored = try await KeyEndpoint.answering(query.keys) { _ throws(KeyReadingError) in
            try await keys.changes(query)
        }
        var (page, size) = (stored.page, 0)
        page.changes = []
        for var change in stored.page.changes {
            guard size < KeyQuery.pageBytes else {
                page.hasMore = true
                break
            }
            if let object = KubernetesKey(change.key.bytes) {
                (change.kind, change.namespace, change.name) = (object.qualifiedResource, object.namespace, object.name)
            }
            if query.readsValues {
                let difference = ValueDifference(
                    of: change.key.bytes, from: stored.before[change.key], to: stored.after[change.key],
                    isRevealed: request.isOn("reveal"))
                (change.diff, change.isMasked) = (difference.text, difference.isMasked)
                size += difference.text.utf8.count
            }
            page.changes.append(change)
        }
        return KeyEndpoint.response(json: page.json(listing: "changes", \.changes))
    }

    private static func query(
        _ request: HTTPServerRequest, _ cluster: String, in namespace: String
    ) throws(APIStatus) -> ChangeQuery {
        guard request.method == "GET" else { throw .methodNotAllowed }
        var query = ChangeQuery()
        (query.keys.namespace, query.keys.cluster) = (namespace, cluster)
        let (key, prefix) = (try KeyEndpoint.key("key", in: request), try KeyEndpoint.key("prefix", in: request))
        guard key == nil || prefix == nil else { throw APIStatus(.badRequest, "give only one of key and prefix") }
        (query.keys.prefix, query.isSingleKey) = (key ?? prefix ?? [], key != nil)
        query.keys.after = try KeyEndpoint.key("after", in: request)
        query.keys.limit = Int(try KeyEndpoint.number("limit", in: 1...Int64(KeyQuery.mostKeys), request) ?? 100)
        query.kubernetesNamespace = PastParameters.text("kubernetesNamespace", in: request)
        query.kind = PastParameters.text("kind", in: request)
        query.since = try PastParameters.point(time: "since", revision: "sinceRevision", in: request)
        query.until = try PastParameters.point(time: "until", revision: "untilRevision", in: request)
        guard query.since.time != nil || query.since.revision != nil else {
            throw APIStatus(.badRequest, "give since or sinceRevision")
        }
        query.readsValues = request.isOn("diff")
        return query
    }
}
