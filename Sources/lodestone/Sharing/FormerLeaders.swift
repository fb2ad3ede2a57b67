import API
import Client
import Controller
import Crypto
import EtcdStore
import Model
import Transport

/// Asks the other controllers for the changes that they recorded for migrations while they led.
struct FormerLeaders: Sendable {
    let election: LeaderElection
    let credentials: APICredentials
    let engine: HTTPEngine

    /// A way to ask each other controller that runs; empty if they cannot be listed.
    func all() async -> [MigrationSpools.Other] {
        let others = ((try? await election.controllers().all) ?? []).filter { $0.name != election.name }
        return others.map { other in { try await ask(other.url, $0) } }
    }

    private func ask(_ url: String, _ query: RecordedChangesQuery) async throws -> [UInt8] {
        let tls = TLSOptions(certificateAuthority: credentials.authority.certificatePEM)
        let client = HTTPClient(engine: engine, endpoint: try Endpoint(url: url, tls: tls))
        let headers = [("Authorization", "Bearer \(credentials.adminToken)"), ("Content-Type", "application/json")]
        let answer = try await client.send(
            HTTPClientRequest(
                method: "POST", path: RecordedChangesQuery.path, headers: headers, body: query.encoded.jsonBytes,
                maximumAnswerByteCount: 1 << 30))
        guard answer.status == 200 else {
            throw CommandFailure("the controller at \(url) answers with status \(answer.status)")
        }
        return answer.body
    }
}
