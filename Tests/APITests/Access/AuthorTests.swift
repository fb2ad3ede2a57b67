import Model
import Testing

/// What decides the writes of a rollout comes only from the server.
@Suite(.timeLimit(.minutes(5)))
struct AuthorTests {
    @Test("A client can name neither the author nor the former values, and an apply keeps the nulls of a patch")
    func author() async throws {
        let api = try await APIFixture()
        let path = "/apis/lodestone.dev/v1alpha1/namespaces/default/etcdrollouts/r"
        let forged: Value = ["metadata": ["annotations": [ChangeAuthor.key: #"{"user": "root"}"#]]]
        var document = forged
        document["spec"] = ["change": ["patch": ["args": ["metrics": nil]]]]
        let made = try await api.call(
            "PATCH", "\(path)?fieldManager=me", document, type: "application/apply-patch+yaml")
        try #require(made.status == 201, "\(made.message)")
        let rollout = try EtcdRollout(document: made.json)
        #expect(rollout.author?.user == "admin" && rollout.spec.change.patch == ["args": ["metrics": nil]])

        let merge = "application/merge-patch+json"
        for patch in [forged, ["metadata": ["annotations": nil]]] {
            let edited = try await api.call("PATCH", path, patch, type: merge)
            #expect(try EtcdRollout(document: edited.json).author == rollout.author)
        }
        let status = try await api.call(
            "PATCH", "\(path)/status", ["status": ["formerValues": [["size": 1]]]], type: merge)
        #expect(status.status == 403, "\(status.message)")
    }
}
