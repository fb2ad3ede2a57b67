@testable import Client
import Model
import Testing

/// Records from a newer controller.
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

    @Test(
        "A new field of the spec, and a new value, are not",
        arguments: [
            cluster(spec: ["version": "3.4.23", "added": 1]), cluster(status: ["phase": "Added", "added": 1]),
        ])
    func others(document: Value) {
        #expect(throws: APIError.self) { try EtcdCluster(answer: document) }
    }
}
