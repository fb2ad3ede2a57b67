import API
import Model
import Testing
import Transport

/// The answer to a write names the fields that the next apply would undo.
@Suite(.timeLimit(.minutes(5)))
struct ManifestWarningTests {
    private static func applied(_ manifest: Value) -> Value {
        manifest.merging(patch: ["metadata": ["annotations": [ObjectMeta.lastAppliedKey: .string(manifest.json)]]])
    }

    private static func warnings(_ api: APIFixture, _ path: String, _ patch: Value) async throws -> [String] {
        let answer = try await api.call("PATCH", path, patch, type: "application/merge-patch+json")
        try #require(answer.status == 200, "\(answer.text)")
        return answer.headers.filter { $0.name == "Warning" && $0.value.contains("in the manifest") }.map(\.value)
    }

    @Test("Only a write that an apply would undo is warned of, and not the apply itself")
    func cluster() async throws {
        let api = try await APIFixture()
        let manifest = Sample.cluster("a", ["metadata": ["labels": ["team": "x", "tier": "y"]]])
        _ = try await api.call("POST", Sample.clusters, Self.applied(manifest))
        _ = try await api.call("POST", Sample.clusters, Sample.cluster("plain"))
        let cases: [(path: String, patch: Value, step: String?)] = [
            ("a", ["spec": ["paused": true]], "also set spec.paused: true in"),
            ("a", ["spec": ["paused": true]], nil),
            ("a/scale", ["spec": ["replicas": 5]], "also set spec.size: 5 in"),
            ("a", ["metadata": ["labels": ["team": .null]]], "also remove metadata.labels.team in"),
            ("a", ["metadata": ["labels": ["own": "1"], "annotations": ["own": "1"]]], nil),
            ("a", ["spec": ["storage": ["quota": "4Gi"]]], nil),
            ("a?fieldManager=kubectl-client-side-apply", ["spec": ["paused": false]], nil),
            ("plain", ["spec": ["paused": true]], nil),
        ]
        for (path, patch, step) in cases {
            let found = try await Self.warnings(api, "\(Sample.clusters)/\(path)", patch)
            #expect(found.count == (step == nil ? 0 : 1), "\(patch): \(found)")
            if let step { #expect(found.first?.contains(step) == true, "\(found)") }
        }
    }

    @Test("The warning about a Secret has no value")
    func secret() async throws {
        let api = try await APIFixture()
        _ = try await api.call("POST", Sample.secrets, Self.applied(Sample.secret("s")))
        let found = try await Self.warnings(api, "\(Sample.secrets)/s", ["stringData": ["password": "another"]])
        #expect(found.count == 1 && found.first?.contains("also change data.password in") == true, "\(found)")
    }
}
