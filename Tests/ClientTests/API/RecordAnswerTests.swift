@testable import Client
import KeyRestore
import Model
import Testing
import Transport

/// Records and requests between a client and a controller of another version.
struct RecordAnswerTests {
    private static func cluster(spec: Value = ["version": "3.4.23"], status: Value = [:]) -> Value {
        [
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdCluster", "metadata": ["name": "orders"],
            "spec": spec, "status": status,
        ]
    }

    @Test("New fields of the status are ignored")
    func status() throws {
        let status: Value = ["added": 1, "leader": "a", "members": [["name": "a", "added": ["b": 2]]]]
        let record = try EtcdCluster(answer: Self.cluster(status: status))
        #expect(record.status.leader == "a" && record.status.members.map(\.name) == ["a"])
    }

    @Test("A changed record goes back with the status that the controller has sent")
    func replacement() throws {
        let answer: Value = [
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdHost", "metadata": ["name": "local"],
            "status": ["members": 1],
        ]
        var host = try ChangedRecord<EtcdHost>(answer: answer)
        host.record.spec.drained = true
        let sent = try host.document()
        #expect(sent["status"] == answer["status"] && sent[path: "spec", "drained"] == .bool(true))
    }

    @Test("A restore of keys names cascade only if it asks for it", arguments: [false, true])
    func cascade(isAsked: Bool) {
        var request = KeyRestoreRequest()
        request.cascades = isAsked
        #expect(request.body["cascade"] == (isAsked ? .bool(true) : nil))
    }

    @Test("New fields are ignored in every part of a record")
    func everywhere() throws {
        var answer = Self.cluster(spec: ["version": "3.4.23", "added": 1, "storage": ["added": 2]])
        answer["added"] = 3
        answer["metadata"]?["added"] = 4
        #expect(try EtcdCluster(answer: answer) == EtcdCluster(answer: Self.cluster()))
    }

    @Test("A new value of a known field is not")
    func newValue() {
        #expect(throws: APIError.self) {
            try EtcdCluster(answer: Self.cluster(status: ["phase": "Added", "added": 1]))
        }
    }

    @Test("A record with a new field in its spec is not copied")
    func copy() throws {
        #expect(try EtcdCluster(copying: Self.cluster(status: ["added": 1])).metadata.name == "orders")
        #expect(throws: APIError.self) {
            try EtcdCluster(copying: Self.cluster(spec: ["version": "3.4.23", "added": 1]))
        }
    }

    @Test("A changed record goes back with the new fields of its spec, as a whole and as a patch")
    func keeps() throws {
        var answer = Self.cluster(spec: ["version": "3.4.23", "added": 1, "storage": ["added": 2]])
        answer["metadata"]?["generation"] = 1
        var cluster = try ChangedRecord<EtcdCluster>(answer: answer)
        cluster.record.spec.version = "3.5.16"
        let spec = try cluster.document()["spec"]
        #expect(spec?["version"] == "3.5.16")
        #expect(spec?["added"] == 1)
        #expect(spec?[path: "storage", "added"] == 2)
        #expect(try cluster.changeOfSpec()?.last?["value"] == spec)
    }

    @Test("A change that would remove new fields is refused")
    func removal() throws {
        let answer = Self.cluster(spec: ["version": "3.4.23", "tls": ["automatic": true, "added": 1]])
        var cluster = try ChangedRecord<EtcdCluster>(answer: answer)
        cluster.record.spec.tls = nil
        #expect(throws: APIError.self) { try cluster.document() }
    }

    @Test("New fields are ignored in the answers that are no records")
    func others() async throws {
        let deleted: Value = ["name": "orders", "added": 1]
        let finding: Value = ["severity": "Warning", "message": "The disk is full.", "added": 1]
        let answer: Value = ["clusters": [deleted], "findings": [finding]]
        let server = try HTTPServer(options: HTTPServerOptions()) { _ in
            HTTPServerResponse(status: 200, headers: [], body: .bytes(answer.jsonBytes))
        }
        let serving = Task { await server.run() }
        defer { serving.cancel() }
        let endpoint = try Endpoint(url: "http://127.0.0.1:\(server.port)")
        let client = APIClient(
            servers: APIServers([HTTPClient(engine: HTTPEngine(), endpoint: endpoint)]), prefix: "",
            credentials: CredentialKeeper(.none, in: TestSession().session()), timeout: .seconds(60))
        #expect(try await client.findings().count == 1)
        #expect(try await client.deletedClusters(in: "default").count == 1)
    }
}
