import Model
import Testing

@testable import API

@Suite(.timeLimit(.minutes(5)))
struct NotifierMaskTests {
    private static let notifiers = "/apis/lodestone.dev/v1alpha1/etcdnotifiers"
    private static let mask = "/(masked: needs the right to change the notifier)"

    @Test(
        arguments: [
            ("https://h:1/a/S3?b=S3", "https://h:1" + mask), ("https://h?S3", "https://h" + mask),
            ("http://h:1/", "http://h:1/"), ("http://h", "http://h"),
        ])
    func urls(url: String, shown: String) {
        let masked = NotifierMask.masked(["spec": ["webhook": ["url": .string(url)]]])
        #expect(masked[path: "spec", "webhook", "url"] == .string(shown))
    }

    @Test("Only users who may change a notifier see the path of its URL, in every form of response")
    func reading() async throws {
        let api = try await APIFixture()
        let spec: Value = ["webhook": ["url": "https://hooks.example.com/a/secret-path"]]
        let applied: Value = ["spec": spec]
        let record: Value = [
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdNotifier",
            "metadata": ["name": "pager", "annotations": [SecretMask.annotation: .string(applied.json)]], "spec": spec,
        ]
        #expect(try await api.call("POST", Self.notifiers, record).status == 201)
        let viewer = try await api.makeToken("vera", user: "vera", role: "viewer")
        let editor = try await api.makeToken(
            "ed", user: "ed", rules: [RoleRule([.get, .list, .patch], on: ["etcdnotifiers", "etcdnotifiers/status"])])
        let table = ["Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"]
        for (path, headers) in [
            ("/pager", [:]), ("/pager/status", [:]), ("", [:]), ("", table), ("?includeObject=Object", table),
        ] as [(String, [String: String])] {
            let hidden = try await api.call("GET", Self.notifiers + path, headers: headers, token: viewer)
            #expect(hidden.status == 200 && hidden.text.contains("hooks.example.com"), "\(path): \(hidden.text)")
            #expect(!hidden.text.contains("secret-path"), "\(path): \(hidden.text)")
            let shown = try await api.call("GET", Self.notifiers + path, headers: headers, token: editor)
            #expect(shown.text.contains("secret-path"), "\(path)")
        }
    }
}
