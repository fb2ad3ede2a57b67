import Model
import Testing

/// What clients that wait for a record, or only try a change, learn from the result of a write.
@Suite(.timeLimit(.minutes(5)))
struct WriteResultTests {
    @Test("A new record is not ready yet, so that tools wait for its controller")
    func firstStatus() async throws {
        let api = try await APIFixture()
        let made = try await api.call("POST", Sample.clusters, Sample.cluster("demo")).json
        let conditions = made[path: "status", "conditions"]?.array ?? []
        #expect(conditions.map { $0["type"] } == ["Ready"] && conditions.map { $0["status"] } == ["Unknown"])
        #expect(try await api.call("POST", Sample.secrets, Sample.secret("s")).json["status"] == nil)
    }

    @Test("A dry run changes no resource version, with every way of writing")
    func dryRuns() async throws {
        let api = try await APIFixture()
        let (path, query) = ("\(Sample.clusters)/demo", "?dryRun=All&fieldManager=me")
        let new = Sample.cluster("demo", ["metadata": ["labels": ["a": "b"], "finalizers": ["example.com/x"]]])
        let created = try await api.call("POST", Sample.clusters + query, new)
        #expect(created.status == 201 && created.json[path: "metadata", "resourceVersion"] == nil)
        let made = try await api.call("POST", Sample.clusters, new).json
        let change: Value = ["metadata": ["labels": ["a": "c"]]]
        let answers = [
            try await api.call("PUT", path + query, made.merging(patch: change)),
            try await api.call("PATCH", path + query, change, type: "application/merge-patch+json"),
            try await api.call("PATCH", path + query + "&force=1", change, type: "application/apply-patch+yaml"),
            try await api.call("DELETE", path + query),
        ]
        for answer in answers {
            #expect(answer.status == 200)
            #expect(answer.json[path: "metadata", "resourceVersion"] == made[path: "metadata", "resourceVersion"])
        }
        #expect(answers[1].json[path: "metadata", "labels", "a"] == "c")
        #expect(try await api.call("GET", path).json == made)
    }
}
