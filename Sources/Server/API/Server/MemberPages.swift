public import Model
import Transport

/// Serves the metrics and profiles of members: `GET .../etcdclusters/NAME/metrics` and `.../profiles`.
public struct MemberPages: Sendable {
    /// The subresources of a cluster; each has a right of its own.
    enum Topic: String {
        case metrics, profiles
    }

    private let read: @Sendable (MemberPageQuery) async -> MemberPageAnswer

    /// Creates a source from a function that reads a page.
    public init(_ read: @escaping @Sendable (MemberPageQuery) async -> MemberPageAnswer) {
        self.read = read
    }

    /// The source of a server without clusters.
    public static let nothing: MemberPages = MemberPages {
        .unknown("\(EtcdCluster.kind.qualifiedPlural) \"\($0.cluster)\" not found")
    }

    func respond(
        _ request: HTTPServerRequest, _ topic: Topic, of name: String, in namespace: String
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "GET" else { throw .methodNotAllowed }
        let page = try Self.page(of: request, topic)
        switch await read(MemberPageQuery(page, of: name, in: namespace)) {
        case .unknown(let problem):
            throw APIStatus(.notFound, problem, details: APIStatus.Details(EtcdCluster.kind, name: name))
        case .busy(let problem): throw .tooMany(problem, 1)
        // A thrown error would be logged as a fault of the controller, at each scrape of a member that is down.
        case .unavailable(let problem): return .refusal(APIStatus(.serviceUnavailable, problem))
        case .page(let bytes):
            let type =
                switch page {
                case .metrics: "text/plain; version=0.0.4; charset=utf-8"
                case .keptProfiles: "text/plain; charset=utf-8"
                case .profile, .keptProfile: "application/octet-stream"
                }
            // The owner of a cluster chooses these bytes, so no browser may run them as a page of the dashboard.
            let headers = [HTTPServerField("Content-Type", type), HTTPServerField("X-Content-Type-Options", "nosniff")]
            return HTTPServerResponse(status: 200, headers: headers, body: .bytes(bytes))
        }
    }

    private static func page(of request: HTTPServerRequest, _ topic: Topic) throws(APIStatus) -> MemberPageQuery.Page {
        switch (topic, request.query("member"), request.query("profile"), request.query("kept")) {
        case (.metrics, let member?, _, _): return .metrics(member: member)
        case (.metrics, nil, _, _): throw APIStatus(.badRequest, "member: is required; give the name of a member")
        case (.profiles, nil, nil, nil): return .keptProfiles
        case (.profiles, nil, nil, let name?): return .keptProfile(name: name)
        case (.profiles, let member?, let type?, nil):
            guard let profile = MemberProfile(rawValue: type) else {
                let known = MemberProfile.allCases.map(\.rawValue).joined(separator: ", ")
                throw APIStatus(.badRequest, "profile: \"\(type.inert)\" is not supported; use one of \(known)")
            }
            return .profile(profile, member: member)
        case (.profiles, _, _, _): throw APIStatus(.badRequest, "give member and profile together, or only kept")
        }
    }
}
