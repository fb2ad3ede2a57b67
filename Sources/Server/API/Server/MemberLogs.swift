public import Model
import Transport

/// Serves the logs of members: `GET .../etcdclusters/NAME/log`, with the parameters of Kubernetes' pod logs.
public struct MemberLogs: Sendable {
    private let open: @Sendable (MemberLogSelection) async -> MemberLogAnswer

    /// Creates a source from a function that finds the logs.
    public init(_ open: @escaping @Sendable (MemberLogSelection) async -> MemberLogAnswer) {
        self.open = open
    }

    /// The source of a server without clusters.
    public static let nothing = MemberLogs {
        .unknown("\(EtcdCluster.kind.qualifiedPlural) \"\($0.cluster)\" not found")
    }

    /// The action whose right a reader of a cluster's logs needs.
    static func action(on cluster: String, in namespace: String) -> AccessAttributes {
        AccessAttributes(.get, EtcdCluster.kind, namespace: namespace, name: cluster, subresource: "log")
    }

    /// Responds with the selected lines as plain text.
    func respond(
        _ request: HTTPServerRequest, _ name: String, in namespace: String
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "GET" else { throw .methodNotAllowed }
        var selection = MemberLogSelection()
        (selection.namespace, selection.cluster) = (namespace, name)
        selection.member = request.query("member").flatMap { $0.isEmpty ? nil : $0 }
        selection.gateway = request.query("gateway").flatMap { $0.isEmpty ? nil : $0 }
        selection.follows = request.isOn("follow")
        selection.lines = try request.number("tailLines", atLeast: 0)
        selection.since = try request.number("sinceSeconds", atLeast: 1).map { .now - .seconds($0) }
        switch await open(selection) {
        case .unknown(let problem):
            throw APIStatus(.notFound, problem, details: APIStatus.Details(EtcdCluster.kind, name: name))
        case .refused(let problem): throw APIStatus(.conflict, problem)
        case .lines(let write):
            return HTTPServerResponse(
                status: 200, headers: [HTTPServerField("Content-Type", "text/plain; charset=utf-8")],
                body: .stream(
                    HTTPServerStream { writer in
                        await write { bytes in
                            do throws(HTTPStreamEnded) {
                                try await writer.write(bytes)
                                return true
                            } catch {
                                return false
                            }
                        }
                        return .finished
                    }))
        }
    }
}
