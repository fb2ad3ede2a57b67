package import Model
package import Report
import Transport

/// Serves which backups a retention policy keeps and removes: `GET .../etcdclusters/NAME/retention`.
package struct RetentionSource: Sendable {
    /// Takes the cluster, its namespace, and a policy or nil for its own; returns nil for an unknown cluster.
    package typealias Reader = @Sendable (String, String, BackupRetention?) async throws -> RetentionReport?

    private let read: Reader

    package init(_ read: @escaping Reader) {
        self.read = read
    }

    /// The source of a server without clusters.
    package static let nothing: RetentionSource = RetentionSource { _, _, _ in nil }

    /// Responds with the report; the parameters are the fields of a policy, which then replaces that of the cluster.
    func respond(
        _ request: HTTPServerRequest, _ name: String, in namespace: String
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "GET" else { throw .methodNotAllowed }
        let retention = try Self.retention(of: request)
        let found: RetentionReport?
        do {
            found = try await read(name, namespace, retention)
        } catch {
            throw APIStatus(.serviceUnavailable, "the backups of EtcdCluster \"\(name)\" cannot be listed: \(error)")
        }
        guard let found else {
            throw APIStatus(
                .notFound, "\(EtcdCluster.kind.qualifiedPlural) \"\(name)\" not found",
                details: APIStatus.Details(EtcdCluster.kind, name: name))
        }
        return KeyEndpoint.response(found.encoded)
    }

    private static func retention(of request: HTTPServerRequest) throws(APIStatus) -> BackupRetention? {
        var document: Value = [:]
        for name in BackupRetention.fields.map(\.name) {
            guard let text = request.query(name) else { continue }
            document[name] = Int64(text).map(Value.integer) ?? .string(text)
        }
        guard !document.isVacant else { return nil }
        var decoding = Decoding()
        guard let retention = BackupRetention.decode(document, &decoding) else {
            throw APIStatus(.badRequest, decoding.problems.map { "\($0)" }.joined(separator: "; "))
        }
        return retention
    }
}
