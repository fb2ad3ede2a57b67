import Inspectors
import Model
import Store
import Transport

/// Serves which releases of etcd run where: `GET /versions?namespace=NAME`, for the clusters that the user may list.
struct VersionsEndpoint: Sendable {
    let access: AccessControl
    let store: RecordStore
    let available: @Sendable () async -> [String]
    let now: Timestamp

    /// Responds with the overview.
    ///
    /// - Throws: `.forbidden` if the user may not list clusters in any selected namespace.
    func respond(_ request: HTTPServerRequest, of requester: Requester) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "GET" || request.method == "HEAD" else { throw .methodNotAllowed }
        func refusal(in namespace: String) -> APIStatus? {
            access.refusal(of: AccessAttributes(.list, EtcdCluster.kind, namespace: namespace), to: requester)
        }
        let selected = request.query("namespace") ?? ""
        var visible: Set<String>? = selected.isEmpty ? nil : [selected]
        if let refused = refusal(in: selected) {
            guard selected.isEmpty else { throw refused }
            let all = try await answering { () async throws(StoreError) in try await store.list(Namespace.self) }
            visible = Set(all.map(\.metadata.name).filter { refusal(in: $0) == nil })
            // An empty overview would look like an empty fleet.
            guard visible != [] else { throw refused }
        }
        let (clusters, hosts) = try await answering { () async throws(StoreError) in
            (try await store.shownClusters(at: now), try await store.readable(EtcdHost.self).objects)
        }
        let survey = VersionSurvey(
            available: await available(), architectures: Set(hosts.map(\.status.architecture)).subtracting([""]))
        return .json(survey.overview(of: clusters.filter { visible?.contains($0.metadata.namespace) ?? true }).encoded)
    }
}
