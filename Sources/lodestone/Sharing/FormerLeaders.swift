import API
import Client
import Controller
import Crypto
import EtcdStore
import Model
import Transport

/// Asks the other controllers for what they recorded while they led, such as the changes for migrations.
struct FormerLeaders: Sendable {
    let election: LeaderElection
    let credentials: APICredentials
    let engine: HTTPEngine

    /// A way to ask each other controller that runs; empty if they cannot be listed.
    func all() async -> [MigrationSpools.Other] {
        let others = ((try? await election.controllers().all) ?? []).filter { $0.name != election.name }
        return others.map { other in { try await post($0.encoded, to: RecordedChangesQuery.path, at: other.url) } }
    }

    /// Sends a question to another controller, and returns its answer.
    func post(_ body: Value, to path: String, at url: String, within timeout: Duration = .seconds(10)) async throws
        -> [UInt8]
    {
        let tls = TLSOptions(certificateAuthority: credentials.authority.certificatePEM)
        let client = HTTPClient(engine: engine, endpoint: try Endpoint(url: url, tls: tls))
        let headers = [("Authorization", "Bearer \(credentials.adminToken)"), ("Content-Type", "application/json")]
        let answer = try await client.send(
            HTTPClientRequest(
                method: "POST", path: path, headers: headers, body: body.jsonBytes, timeout: timeout,
                maximumAnswerByteCount: 1 << 30))
        guard answer.status == 200 else {
            throw CommandFailure("the controller at \(url) answers with status \(answer.status)")
        }
        return answer.body
    }
}
