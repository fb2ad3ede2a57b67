import API
import Client
import Crypto
import EtcdStore
import Model
import Store
import Transport

/// Shows the clients of a follower what the leader has only in memory.
///
/// The leader writes the status of a quiet record rarely, and shows newer times from memory (`RecordStore.refresh`). With
/// the written times alone, a follower would report a healthy fleet as unknown.
struct LeaderView {
    /// The copy of a large fleet may take this part of the time, so it is made less often.
    private static let share = 20
    private static let interval = Duration.seconds(10)

    let election: LeaderElection
    let store: RecordStore
    let credentials: APICredentials
    let engine: HTTPEngine

    /// Copies the statuses of all records.
    ///
    /// - Returns: The findings that belong to no record, the leader's own backup, and the time until the next copy; nil
    ///   if no controller leads.
    /// - Throws: `EtcdError`, `HTTPClientError` if the leader does not answer; `CommandFailure` if it refuses;
    ///   `JSONError`.
    func copy() async throws -> (findings: [Finding], backup: SelfBackupReport, pause: Duration)? {
        let start = ContinuousClock.now
        let (all, leader) = try await election.controllers()
        guard let url = all.first(where: { $0.name == leader })?.url else { return nil }
        let tls = TLSOptions(certificateAuthority: credentials.authority.certificatePEM)
        let client = HTTPClient(engine: engine, endpoint: try Endpoint(url: url, tls: tls))
        try await copy(EtcdHost.self, from: client)
        try await copy(EtcdCluster.self, from: client)
        try await copy(EtcdInspection.self, from: client)
        var decoding = Decoding()
        let answer: Value = try await read("/findings", from: client)
        let findings: [Value] = answer["findings"]?.array ?? []
        return (
            findings.compactMap { Finding.decode($0, &decoding) },
            SelfBackupReport(inFindings: answer) ?? SelfBackupReport(.unknown),
            max(Self.interval, (ContinuousClock.now - start) * Self.share)
        )
    }

    private func copy<Object: SpecifiedResource>(_ type: Object.Type, from client: HTTPClient) async throws {
        let path = "/apis/\(Object.kind.apiVersion)/\(Object.kind.plural)?limit=500"
        var next = ""
        repeat {
            let page = try await read(next.isEmpty ? path : "\(path)&continue=\(next)", from: client)
            for item in page["items"]?.array ?? [] {
                // A record that only another version understands, or that has changed meanwhile, keeps its written status.
                guard let object = try? Object(document: item), let base = try? await store.get(RecordID(of: object)),
                    object.metadata.resourceVersion == String(base.revision)
                else { continue }
                _ = store.refresh(object, since: base, limit: .seconds(86_400))
            }
            // The token is base64, in which only the plus has another meaning in a query.
            next = (page[path: "metadata", "continue"]?.string ?? "").replacing("+", with: "%2B")
        } while !next.isEmpty
    }

    private func read(_ path: String, from client: HTTPClient) async throws -> Value {
        let answer = try await client.send(
            HTTPClientRequest(path: path, headers: [("Authorization", "Bearer \(credentials.adminToken)")]))
        // A list that has expired ends early, and the next copy continues.
        guard [200, 410].contains(answer.status) else {
            let remedy = answer.status == 401 ? "; copy api/admin.token from its data directory" : ""
            throw CommandFailure("the leader at \(client.endpoint.url) answers with status \(answer.status)\(remedy)")
        }
        return try Value(json: answer.body)
    }
}
