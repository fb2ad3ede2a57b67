import Model
import Testing

@testable import API

/// Directives of strategic merge patches are obeyed or refused, never ignored.
struct StrategicMergePatchTests {
    private static func value(_ text: String) throws -> Value { try Value(json: text) }

    @Test(
        "Patches of core kinds have the same results as in Kubernetes",
        arguments: [
            (#"{"data": {"$patch": "replace", "a": "1"}}"#, #"{"data": {"a": "1"}}"#),
            (#"{"data": {"$patch": "delete"}}"#, #"{"data": {}}"#),
            (#"{"data": {"$patch": "merge", "a": "1", "old": null}}"#, #"{"data": {"b": "0", "a": "1"}}"#),
            (#"{"data": {"$retainKeys": ["a", "b"], "a": "1"}}"#, #"{"data": {"b": "0", "a": "1"}}"#),
            (#"{"data": null, "new": {"$patch": "replace", "a": "1"}}"#, #"{"new": {"a": "1"}}"#),
            (#"{"data": {"$unknown": "1"}}"#, #"{"data": {"old": "0", "b": "0", "$unknown": "1"}}"#),
        ])
    func maps(patch: String, result: String) throws {
        let old: Value = ["data": ["old": "0", "b": "0"]]
        let patched = try StrategicMergePatch.apply(try Self.value(patch), to: old, of: Secret.kind)
        #expect(patched == (try Self.value(result)), "\(patched.json)")
    }

    @Test(
        "Lists with merge keys are merged, and their directives obeyed",
        arguments: [
            (#"{"finalizers": ["c"]}"#, #"["a", "b", "c"]"#, #"["1", "2"]"#),
            (#"{"finalizers": ["c"], "$setElementOrder/finalizers": ["c", "a"]}"#, #"["c", "b", "a"]"#, #"["1", "2"]"#),
            (#"{"$deleteFromPrimitiveList/finalizers": ["a"]}"#, #"["b"]"#, #"["1", "2"]"#),
            (#"{"ownerReferences": [{"uid": "1", "$patch": "delete"}, {"uid": "3"}]}"#, #"["a", "b"]"#, #"["2", "3"]"#),
            (#"{"ownerReferences": [{"$patch": "replace"}, {"uid": "3"}]}"#, #"["a", "b"]"#, #"["3"]"#),
            (
                #"{"$setElementOrder/ownerReferences": [{"uid": "2"}, {"uid": "1"}]}"#, #"["a", "b"]"#,
                #"["2", "1"]"#
            ),
        ])
    func lists(patch: String, finalizers: String, owners: String) throws {
        let old: Value = [
            "metadata": ["finalizers": ["a", "b"], "ownerReferences": [["uid": "1", "name": "x"], ["uid": "2"]]]
        ]
        let patched = try StrategicMergePatch.apply(["metadata": try Self.value(patch)], to: old, of: Secret.kind)
        #expect(patched[path: "metadata", "finalizers"] == (try Self.value(finalizers)))
        let uids = patched[path: "metadata", "ownerReferences"]?.array?.compactMap { $0["uid"] } ?? []
        #expect(.array(uids) == (try Self.value(owners)))
    }

    @Test(
        "An invalid directive is refused",
        arguments: [
            #"{"data": {"$patch": "remove"}}"#, #"{"data": {"$retainKeys": ["a"], "b": "1"}}"#,
            #"{"metadata": {"$deleteFromPrimitiveList/finalizers": "a"}}"#,
            #"{"metadata": {"ownerReferences": [{"name": "x"}]}}"#, #"{"items": [{"$patch": "delete"}]}"#,
        ])
    func invalid(patch: String) throws {
        let patch = try Self.value(patch)
        do throws(APIStatus) {
            _ = try StrategicMergePatch.apply(patch, to: ["data": [:]], of: Secret.kind)
            Issue.record("accepted")
        } catch {
            #expect(error.reason == .badRequest)
        }
    }

    @Test("For Lodestone's kinds, a patch with a directive is refused, and one without is a merge patch")
    func ownKinds() async throws {
        let api = try await APIFixture()
        _ = try await api.call("POST", Sample.clusters, Sample.cluster("demo"))
        let (path, type) = ("\(Sample.clusters)/demo", "application/strategic-merge-patch+json")
        let refused = try await api.call("PATCH", path, ["spec": ["args": ["$patch": "replace"]]], type: type)
        #expect(refused.status == 415 && refused.message.contains("$patch"), "\(refused.text)")
        let paused = try await api.call("PATCH", path, ["spec": ["paused": true]], type: type)
        #expect(paused.status == 200 && paused.json[path: "spec", "paused"] == true)
    }
}
