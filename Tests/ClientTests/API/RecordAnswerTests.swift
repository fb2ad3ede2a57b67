@testable import Client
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

    @Test("New fields are ignored in every part of a record")
    func everywhere() throws {
        var answer = Self.cluster(spec: ["version": "3.4.23", "added": 1, "storage": ["added": 2]])
        answer["added"] = 3
        answer["metadata"]?["added"] = 4
        #expect(try EtcdCluster(answer: answer) == EtcdCluster(answer: Self.cluster()))
    }

    @Test("A new word in the status is read and sent back, but a user cannot write it")
    func newWord() throws {
        let answer = Self.cluster(status: ["phase": "Added", "leader": "a"])
        #expect(try EtcdCluster(answer: answer).status.leader == "a")
        #expect(try ChangedRecord<EtcdCluster>(answer: answer).document()["status"] == answer["status"])
        #expect(throws: InvalidRecord.self) { try EtcdCluster(document: answer) }
    }

    @Test("A command shows a record with a new word in its spec, but does not change it")
    func newSetting() throws {
        let answer = Self.cluster(spec: ["version": "3.4.23", "deletionPolicy": "Added"])
        let warning = try #require(try RecordAnswer<EtcdCluster>(answer).warnings.first)
        #expect(warning.hasPrefix("etcdcluster/orders: spec.deletionPolicy: unknown value \"Added\""))
        #expect(throws: APIError.self) { try ChangedRecord<EtcdCluster>(answer: answer) }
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
        let finding: Value = ["severity": "Added", "message": "The disk is full.", "added": 1]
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
        #expect(try await client.findings().map(\.severity) == [.warning])
        #expect(try await client.deletedClusters(in: "default").count == 1)
    }
}
