import Etcd
import KeyRestore
import Kubernetes
import Model
import Testing

/// The keys that a restore takes from a file.
struct FileSelectionTests {
    /// One write for each revision from 2; a nil value deletes the key.
    private static func selection(
        of writes: [(key: String, value: String?)], after: Int64?, _ request: KeyRestoreRequest = KeyRestoreRequest()
    ) -> FileSelection {
        var selection: FileSelection = FileSelection(request, after: after)
        selection.take(
            zip(Int64(2)..., writes).map { revision, write in
                let stored: KeyValue = SampleKeys.key(write.key, write.value ?? "", lease: .min, revision: revision)
                let event: WatchEvent = WatchEvent(kind: write.value == nil ? .delete : .put, keyValue: stored)
                return RevisionChange(revision: revision, events: [event])
            })
        return selection
    }

    @Test("The last write of a key decides, and other selections narrow the revision")
    func lastWrites() {
        let history: [(key: String, value: String?)] = [
            ("/a", "1"), ("/b", "1"), ("/c", "1"), ("/a", "2"), ("/b", nil), ("/c", nil), ("/c", "2"),
            ("/registry/pods/shop/web", "1"),
        ]
        let pod: String = "/registry/pods/shop/web=1"
        let cases: [(after: Int64?, prefix: String?, namespace: String?, keys: [String], deleted: [String])] = [
            (0, nil, nil, ["/a=2", "/c=2", pod], ["/b"]), (5, nil, nil, ["/c=2", pod], ["/b"]),
            (6, nil, nil, ["/c=2", pod], []), (9, nil, nil, [], []), (4, "/a", nil, ["/a=2"], []),
            (4, "/b", nil, [], ["/b"]), (nil, "/", nil, ["/a=2", "/c=2", pod], []), (4, nil, "shop", [pod], []),
        ]
        for one in cases {
            var request: KeyRestoreRequest = KeyRestoreRequest()
            request.prefixes = one.prefix.map { [EtcdKey(Array($0.utf8))] } ?? []
            request.kubernetes.namespaces = one.namespace.map { [$0] } ?? []
            let selection: FileSelection = Self.selection(of: history, after: one.after, request)
            #expect(selection.keys.map { "\(EtcdKey($0.key))=\(EtcdKey($0.value))" } == one.keys, "\(one)")
            request.file = selection.content(parents: []).keys
            #expect(request.file?.deleted.map(\.description) == one.deleted && request.problem == nil, "\(one)")
        }
    }

    @Test("A request keeps all bits of a lease", arguments: [0, 7_587_900_029_724_787_478, Int64.min])
    func leases(id: Int64) {
        let stored: KeyValue = KeyValue(key: [1], value: [0, 255], modRevision: 2, lease: id)
        var keys: FileKeys = FileSelection(keys: []).content(parents: [stored]).keys
        keys.revision = 2
        var decoding: Decoding = Decoding()
        #expect(FileKeys.decode(keys.encoded, &decoding)?.parents.map(\.stored) == [stored])
    }

    @Test("Only the keys that remain count for the limit, and the refusal names prefixes")
    func limit() {
        let value: String = String(repeating: "x", count: 800_000)
        let writes: [(key: String, value: String?)] = ["/app/a/1", "/app/a/2", "/app/b/1"].map { ($0, value) }
        let excess: String = Self.selection(of: writes, after: 0).excess ?? ""
        #expect(excess.hasPrefix("3 keys") && excess.contains("prefixes are /app/a/ ("), "\(excess)")
        #expect(Self.selection(of: writes + [("/app/a/1", nil)], after: 0).excess == nil)
        let many: [(key: String, value: String?)] = (0..<100).map { ("/\($0)", value) }
        #expect(Self.selection(of: many, after: 0).excess?.hasPrefix("at least 42 keys") == true)
    }

    @Test("A full restore fits into a request, and notes what it has no room for")
    func room() {
        let writes: [(key: String, value: String?)] = (10_000..<40_000).map { ("\($0)", $0 < 39_900 ? "x" : nil) }
        let selection: FileSelection = Self.selection(of: writes, after: 0)
        let content = selection.content(parents: [SampleKeys.key("/large", String(repeating: "x", count: 9000))])
        #expect(selection.excess == nil && content.keys.parents.isEmpty && content.notes.count == 2)
        #expect(content.keys.encoded.jsonBytes.count < (3 << 20) - (256 << 10))
    }

    @Test("A request carries only keys that it selects, and no other source")
    func problems() throws {
        let entry: Value = ["key": "YQ", "revision": 9]
        let body: Value = ["file": ["revision": 9, "afterRevision": 7, "entries": [entry]]]
        let cases: [(patch: Value, problem: String?)] = [
            ([:], nil), (["keys": ["YQ"]], nil), (["keys": ["Yg"]], "is not selected"),
            (["file": ["afterRevision": 9]], "is not selected"), (["file": ["afterRevision": nil]], "select keys"),
            (["file": ["parents": [entry]]], "twice"), (["file": ["deleted": [""]]], "empty"),
            (["atRevision": 3], "it takes no"), (["undo": "latest"], "it takes no"), (["cascade": true], "it takes no"),
        ]
        for (patch, expected) in cases {
            var decoding: Decoding = Decoding()
            let request: KeyRestoreRequest? = KeyRestoreRequest.decode(body.merging(patch: patch), &decoding)
            let problem: String? = try #require(request).problem
            #expect(expected.map { problem?.contains($0) == true } ?? (problem == nil), "\(patch.json)")
        }
    }
}
