import Glibc
import Model
import TestSupport
import Testing
import Transport

/// Whatever the records say, the controller starts and handles all of them.
@Suite(.timeLimit(.minutes(Soak.isLong ? 40 : 10)))
struct AnyRecordTests {
    @Test("With random but valid records of all kinds, a killed controller starts again and handles every record")
    func randomRecords() async throws {
        let seed = TestSeed.of("random records")
        let (batches, size) = (Soak.rounds(1, long: 20), Soak.rounds(30, long: 50))
        try await ControllerFixture.run { fixture, controller in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let client = try fixture.client(engine)
            var records = RandomRecords(
                seed: seed, port: UInt16(try FreePort.next()), directory: fixture.file("elsewhere"))
            var stored = 0
            for batch in 0..<batches {
                for number in batch * size..<(batch + 1) * size {
                    // Each kind comes in turn, so references to low numbers exist soon.
                    let kind = RegisteredKind.all[number % RegisteredKind.all.count]
                    let made = records.record(of: kind, number: number / RegisteredKind.all.count)
                    let record = try #require(made, "\(kind.kind) \(number)")
                    let answer = try await client.post(record, of: kind.kind)
                    // Admission can refuse a record, for example for a missing reference, but nothing may fail.
                    #expect([201, 403, 409, 422].contains(answer.status), "\(answer.status): \(record.json)")
                    if answer.status == 201 { stored += 1 }
                }
                try await fixture.killAndStart(&controller)
                try await requireAttention(fixture)
            }
            #expect(stored > batches * size / 2, "only \(stored) records were accepted")
            print("random records: \(stored) stored")
        }
    }

    /// Waits until the controller has written the status of every record; a new one has only the condition Ready.
    private func requireAttention(_ fixture: ControllerFixture) async throws {
        for kind in ["etcdcluster", "etcdinspection", "etcdbackup", "etcdmigration", "etcdgateway"] {
            try await eventually("every \(kind) has been handled", timeout: .seconds(60), poll: .milliseconds(300)) {
                let list = try Value(json: try await fixture.succeed("get", kind, "-o", "json"))
                let waiting = (list["items"]?.array ?? []).filter { ($0["status"]?.members?.count ?? 0) < 2 }
                guard waiting.isEmpty else {
                    let names = waiting.compactMap { $0[path: "metadata", "name"]?.string }
                    throw TestSupportError("not handled yet: \(names.joined(separator: ", "))")
                }
                return true
            }
        }
    }
}

/// Sends records to the API of a controller.
struct RecordClient: Sendable {
    let http: HTTPClient
    let token: String

    /// Creates a record in the namespace `default`, or in none if the kind has no namespaces.
    func post(_ record: Value, of kind: Kind) async throws -> HTTPClientResponse {
        let root = kind.group.isEmpty ? "/api/\(kind.version)" : "/apis/\(kind.apiVersion)"
        return try await http.send(
            HTTPClientRequest(
                method: "POST", path: "\(root)\(kind.isNamespaced ? "/namespaces/default" : "")/\(kind.plural)",
                headers: [("Authorization", "Bearer \(token)"), ("Content-Type", "application/json")],
                body: record.jsonBytes, timeout: .seconds(30)))
    }
}

extension ControllerFixture {
    /// A client of the API with the admin token.
    func client(_ engine: HTTPEngine) throws -> RecordClient {
        let server = readTextFile(data + "/kubeconfig")?.split(separator: "\n").first { $0.contains("server: ") }
        let url = String(try #require(server?.split(separator: " ").last))
        let token = try #require(readTextFile(data + "/api/admin.token")).filter { !$0.isWhitespace }
        let tls = TLSOptions(certificateAuthority: readTextFile(data + "/api/ca.crt"))
        return RecordClient(http: HTTPClient(engine: engine, endpoint: try Endpoint(url: url, tls: tls)), token: token)
    }
}
