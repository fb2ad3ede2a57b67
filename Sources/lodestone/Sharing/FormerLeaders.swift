import API
import Client
import Controller
import Crypto
import EtcdStore
import Model
import Services
import Transport

/// Asks the other controllers for what they recorded while they led, such as the changes for migrations.
struct FormerLeaders: Sendable {
    let election: LeaderElection
    let credentials: APICredentials
    let engine: HTTPEngine

    /// A way to ask each other controller that runs; empty if they cannot be listed.
    func all() async -> [MigrationSpools.Other] {
        await urls().map { url in { try await post($0.encoded, to: RecordedChangesQuery.path, at: url) } }
    }

    /// Sends a question to another controller, and returns its answer.
    func post(_ body: Value, to path: String, at url: String, within timeout: Duration = .seconds(10)) async throws
        -> [UInt8]
    {
        try await ask(
            url,
            HTTPClientRequest(
                method: "POST", path: path, headers: [("Content-Type", "application/json")], body: body.jsonBytes,
                timeout: timeout, maximumAnswerByteCount: 1 << 30))
    }

    /// A way to read the release archives of each other controller that runs.
    func shelves() async -> [ReleaseShelf.Other] {
        await urls().map { url in
            { try await ask(url, HTTPClientRequest(path: "\(EtcdRelease.archivesPath)/\($0)?offset=\($1)")) }
        }
    }

    private func urls() async -> [String] {
        ((try? await election.controllers().all) ?? []).filter { $0.name != election.name }.map(\.url)
    }

    private func ask(_ url: String, _ request: HTTPClientRequest) async throws -> [UInt8] {
        let tls = TLSOptions(certificateAuthority: credentials.authority.certificatePEM)
        let client = HTTPClient(engine: engine, endpoint: try Endpoint(url: url, tls: tls))
        var request = request
        request.headers.append(("Authorization", "Bearer \(credentials.adminToken)"))
        let answer = try await client.send(request)
        guard answer.status == 200 else {
            throw CommandFailure("the controller at \(url) answers with status \(answer.status)")
        }
        return answer.body
    }
}
