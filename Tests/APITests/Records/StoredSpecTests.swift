import API
import Model
import Store
import Testing

/// Changes of records whose stored spec is not the one that a client would send.
@Suite(.timeLimit(.minutes(5)))
struct StoredSpecTests {
    private static let path = "\(Sample.clusters)/demo"
    private static let merge = "application/merge-patch+json"

    @Test("A change of labels does not add the defaults of a newer version to the spec")
    func labels() async throws {
        let api = try await APIFixture()
        let old = Sample.cluster("demo", ["metadata": ["namespace": "default"]])
        _ = try await api.store.create(old, kind: EtcdCluster.kind)
        let labelled = try await api.call(
            "PATCH", Self.path, ["metadata": ["labels": ["a": "b"]]], type: Self.merge)
        #expect(labelled.json[path: "metadata", "labels", "a"] == "b", "\(labelled.message)")
        #expect(labelled.json["spec"] == old["spec"])
        #expect(labelled.json[path: "metadata", "generation"] == 1)
        let larger = try await api.call("PATCH", Self.path, ["spec": ["size": 5]], type: Self.merge)
        #expect(larger.json[path: "spec", "size"] == 5)
        #expect(larger.json[path: "metadata", "generation"] == 2)
    }

    @Test("A status can be written without the spec")
    func status() async throws {
        let api = try await APIFixture()
        let made = try await api.call("POST", Sample.clusters, Sample.cluster("demo"))
        let written = try await api.call(
            "PUT", "\(Self.path)/status", ["metadata": ["name": "demo"], "status": ["leader": "m1"]])
        #expect(written.status == 200, "\(written.message)")
        #expect(written.json[path: "status", "leader"] == "m1")
        #expect(written.json["spec"] == made.json["spec"])
    }
}
