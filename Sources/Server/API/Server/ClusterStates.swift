public import Model
import Transport

/// Sends the whole data of a cluster at a point in time: `GET .../etcdclusters/NAME/state`.
///
/// The parameters of the point are those of keys in the past. With `plan=true`, only backup and revision are sent. With
/// `nodeFiles=true`, a user who may read the Secrets of the namespace also gets the node files of the backup. With
/// `verify=true`, the stored bytes are read first, so that a damaged backup is passed by.
public struct ClusterStates: Sendable {
    /// Writes a response; the function that it gets throws when the client has left.
    public typealias Body = @Sendable (@Sendable ([UInt8]) async throws -> Void) async -> Void

    private let open: @Sendable (KeyQuery, Bool) async throws(KeyReadingError) -> Body

    /// Creates the route from a function that finds the backups of a cluster.
    public init(_ open: @escaping @Sendable (KeyQuery, _ isPlanOnly: Bool) async throws(KeyReadingError) -> Body) {
        self.open = open
    }

    /// The route of a server without clusters.
    public static let nothing: ClusterStates = ClusterStates { (query, _) throws(KeyReadingError) in
        throw KeyReadingError(.notFound, "\(EtcdCluster.kind.qualifiedPlural) \"\(query.cluster)\" not found")
    }

    /// The action whose right a request needs: the data contains every value, also those of Secrets.
    static func action(of request: HTTPServerRequest, on cluster: String, in namespace: String) -> AccessAttributes {
        KeyEndpoint.reading(cluster, in: namespace, isRevealed: !request.isOn("plan") || request.isOn("nodeFiles"))
    }

    func respond(
        _ request: HTTPServerRequest, _ cluster: String, in namespace: String, isAllowed: (AccessAttributes) -> Bool
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "GET" else { throw .methodNotAllowed }
        var query = KeyQuery()
        (query.namespace, query.cluster) = (namespace, cluster)
        query.past = try PastParameters.point(time: "atTime", revision: "atRevision", in: request)
        query.past?.backup = request.query("backup")
        // They come from a Secret, and open more than the values in etcd do.
        query.includesNodeFiles =
            request.isOn("nodeFiles") && isAllowed(AccessAttributes(.get, Secret.kind, namespace: namespace))
            && isAllowed(AccessAttributes(.reveal, Secret.kind, namespace: namespace))
        query.verifiesFirst = request.isOn("verify")
        let isPlanOnly = request.isOn("plan")
        let body = try await KeyEndpoint.answering(query) { (query) throws(KeyReadingError) in
            try await open(query, isPlanOnly)
        }
        return HTTPServerResponse(
            status: 200,
            headers: [
                HTTPServerField("Content-Type", "application/octet-stream"),
                HTTPServerField("Cache-Control", "no-store"),
            ],
            body: .stream(
                HTTPServerStream(queueLimit: 1 << 20) { writer in
                    await body { try await writer.write($0) }
                    return .finished
                }))
    }
}
