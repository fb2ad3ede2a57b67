import Model
import Telemetry
import TestSupport
import Testing

@testable import API

/// Changes over HTTP: rights, masks, diffs and the audit log.
@Suite(.timeLimit(.minutes(5)))
struct ChangeEndpointTests {
    @Test("The list needs the right for keys, diffs also those for values, and diffs are masked and audited")
    func rights() async throws {
        let directory = try TemporaryDirectory("changes")
        let options = AuditLog.Options(path: directory.file("audit.log"))
        let log = try await AuditLog(options, metrics: MetricsRegistry())
        let api = try await APIFixture {
            $0.audit = log
            $0.keys.changes = { _ throws(KeyReadingError) in
                var (answer, change) = (StoredChanges(), ChangedKey())
                change.key = EtcdKey(Array("/registry/secrets/shop/db".utf8))
                answer.page.changes = [change]
                answer.before[change.key] = KubernetesBytes.secret(password: "hunter2")
                answer.after[change.key] = KubernetesBytes.secret(password: "hunter3")
                return answer
            }
        }
        let (keys, values) = (
            RoleRule([.get], on: ["etcdclusters/keys"]), RoleRule([.get], on: ["etcdclusters/values"])
        )
        let reveal = RoleRule([.reveal], on: ["etcdclusters/values"])
        let users: [(String, [RoleRule], [Int])] = [
            ("lisa", [keys], [200, 403, 403]), ("val", [values, reveal], [403, 403, 403]),
            ("hal", [keys, reveal], [200, 403, 403]), ("rita", [keys, values], [200, 200, 403]),
            ("olga", [keys, values, reveal], [200, 200, 200]),
        ]
        let path = "\(Sample.clusters)/orders/changes"
        let secrets = ["hunter2", "hunter3"].map { Base64.encode(Array($0.utf8)) }
        for (user, rules, statuses) in users {
            let token = try await api.makeToken(user, user: user, rules: rules)
            for (index, form) in ["&reveal=true", "&diff=true", "&diff=true&reveal=true"].enumerated() {
                let answer = try await api.call("GET", "\(path)?sinceRevision=4&prefix=Lw\(form)", token: token)
                #expect(answer.status == statuses[index], "\(user) \(form)")
                #expect(
                    secrets.map { answer.text.contains($0) }
                        == [Bool](repeating: index == 2 && user == "olga", count: 2))
                guard answer.status == 200 else { continue }
                let change = answer.json["changes"]?.array?.first
                #expect(change?["kind"] == "secrets" && change?["namespace"] == "shop" && change?["name"] == "db")
                #expect(answer.text.contains("(masked, after)") == (index == 1))
                #expect(answer.header("Cache-Control") == "no-store")
            }
        }
        for query in [
            "", "since=yesterday", "since=2026-01-01T00:00:00Z&sinceRevision=2", "sinceRevision=2&key=YQ&prefix=YQ",
        ] {
            #expect(try await api.call("GET", "\(path)?\(query)").status == 400, "\(query)")
        }
        await log.close()
        let lines = try (readTextFile(options.path) ?? "").split(separator: "\n").map {
            try Value(json: Array($0.utf8))
        }
        let reads = lines.filter { $0["subresource"] == "values" && $0["status"] == 200 }
        #expect(reads.map { $0["verb"] } == ["get", "get", "reveal"])
        #expect(reads.allSatisfy { $0["prefix"] == "/" && $0["sinceRevision"] == "4" })
    }

    @Test(
        "A diff shows what value shows, and nothing of a Secret in any format",
        arguments: [
            ("/a", "1\n2\n", "1\n3\n", "@@ -1,2 +1,2 @@\n 1\n-2\n+3\n"), ("/a", nil, "1", "@@ -0,0 +1,1 @@\n+1\n"),
            ("/a", "\u{1}", "\u{1}", ""),
            ("/a", "\u{1}", "\u{2}", "@@ -1,1 +1,1 @@\n-(bytes, size 1, before)\n+(bytes, size 1, after)\n"),
            ("/a", #"{"metadata":{"managedFields":[1]}}"#, #"{"metadata":{"managedFields":[2]}}"#, ""),
            ("/registry/secrets/a/b", "hunter2", nil, "@@ -1,1 +0,0 @@\n-(masked, size 7)\n"),
        ] as [(String, String?, String?, String)])
    func difference(key: String, before: String?, after: String?, wanted: String) {
        let difference = ValueDifference(
            of: Array(key.utf8), from: before.map { Array($0.utf8) }, to: after.map { Array($0.utf8) },
            isRevealed: false)
        #expect(difference.text == wanted)
    }

    @Test("A long diff is cut, and says so")
    func longDifference() {
        let (before, after) = ((0..<20_000).map { "\($0)\n" }.joined(), (0..<20_000).map { "x\($0)\n" }.joined())
        let text = ValueDifference(of: [97], from: Array(before.utf8), to: Array(after.utf8), isRevealed: false).text
        #expect(text.utf8.count < 66_000 && text.hasSuffix("compare the values @@\n"))
    }
}
