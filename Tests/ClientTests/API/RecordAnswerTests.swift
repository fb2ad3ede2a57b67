@testable import Client
import KeyRestore
import Model
import Testing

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
        var host = try EtcdHost(answer: answer)
        host.spec.drained = true
        let sent = host.document(replacing: answer)
        #expect(sent["status"] == answer["status"] && sent[path: "spec", "drained"] == .bool(true))
    }

    @Test("A restore of keys names cascade only if it asks for it", arguments: [false, true])
    func cascade(isAsked: Bool) {
        var request = KeyRestoreRequest()
        request.cascades = isAsked
        #expect(request.body["cascade"] == (isAsked ? .bool(true) : nil))
    }

    @Test(
        "A new field of the spec, and a new value, are not",
        arguments: [
            cluster(spec: ["version": "3.4.23", "added": 1]), cluster(status: ["phase": "Added", "added": 1]),
        ])
    func others(document: Value) {
        #expect(throws: APIError.self) { try EtcdCluster(answer: document) }
    }
}
