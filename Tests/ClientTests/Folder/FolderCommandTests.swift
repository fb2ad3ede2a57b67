import API
import Client
import Model
import Store
import TestSupport
import Testing

/// `apply`, `diff` and `wait` for a set of manifests, against the real API.
@Suite(.timeLimit(.minutes(5)))
struct FolderCommandTests {
    private static func cluster(_ name: String, _ spec: String = "") -> String {
        """
        ---
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata: {name: \(name), labels: {app: shop}}
        spec: {version: 3.4.23, \(spec)}

        """
    }

    private static func secret(_ name: String) -> String {
        "---\napiVersion: v1\nkind: Secret\nmetadata: {name: \(name), labels: {app: shop}}\nstringData: {a: hunter2}\n"
    }

    @Test("The mistakes of the files and those of the controller come at once, and nothing is changed")
    func mistakes() async throws {
        let fixture = try await ControllerFixture { options in
            options.admission.problems = { new, _, _ in
                new[path: "spec", "size"] == 5 ? [FieldProblem("spec.size", .forbidden, "cannot be 5 today")] : []
            }
        }
        try await fixture.serving { _ in
            _ = try await fixture.run("apply -f - --prune -l app=shop", input: Self.cluster("a") + Self.cluster("b"))
            let revision = fixture.store.revision
            let text = Self.cluster("a", "size: 5") + Self.cluster("b", "sise: 3") + Self.cluster("c")
            for (command, code) in [("apply", ExitCode.failure), ("apply --dry-run", .failure), ("diff", .usage)] {
                for (rest, count) in [("", 2), ("---\nkind: [\n", 3)] {
                    let session = fixture.session()
                    #expect(await session.run("\(command) -f - --prune -l app=shop", input: text + rest) == code)
                    let lines = session.errors.split(separator: "\n")
                    try #require(lines.count == count + 1 && session.output.isEmpty, "\(session.errors)")
                    #expect(lines[0] == "error: stdin:5: EtcdCluster \"a\": spec.size: cannot be 5 today")
                    #expect(lines[1].hasPrefix("error: stdin:10: EtcdCluster \"b\": spec.sise: "))
                    #expect(lines[count].hasPrefix("error: nothing was changed, because of \(count) mistakes"))
                }
            }
            #expect(fixture.store.revision == revision)
        }
    }

    @Test("diff and a dry run show the same plan, with deletions and effects, and each warning names its record")
    func plan() async throws {
        let fixture = try await ControllerFixture { options in
            options.admission.warnings = { new, _ in new["kind"] == "EtcdCluster" ? ["take care"] : [] }
            options.admission.effects = { new, old, _ in
                new == .none || old == .none ? [] : [RecordEffect(.restarts, "3 members")]
            }
        }
        try await fixture.serving { _ in
            let options = "-f - --prune -l app=shop"
            _ = try await fixture.run("apply \(options)", input: Self.cluster("a") + Self.secret("s"))
            let text = Self.cluster("a", "size: 5") + Self.cluster("b")
            let review = fixture.session()
            #expect(await review.run("diff \(options)", input: text) == .failure)
            #expect(try await fixture.run("apply \(options) --dry-run", input: text) == review.output)
            for part in [
                "-  size: 3\n+  size: 5\n", "--- /dev/null\n+++ default/etcdcluster/b (after apply)\n",
                "--- default/secret/s (now)\n+++ /dev/null\n", "secret/s pruned (dry run)\n",
                "etcdcluster/a configured (dry run)\n  etcdcluster/a: restarts 3 members\n",
            ] {
                #expect(review.output.contains(part), "\(part) is missing in \(review.output)")
            }
            #expect(!review.output.contains("aHVudGVyMg"))
            #expect(review.errors.hasPrefix("warning: etcdcluster/a: take care\nwarning: etcdcluster/b: take care\n"))
            let json = try Value(json: try await fixture.run("diff \(options) -o json", input: text, .failure))
            #expect(json["differences"]?.array?.map { $0["isDeleted"]?.bool } == [false, false, true])
            #expect(json["differences"]?.array?.first?["effects"] == ["restarts 3 members"])

            let real = fixture.session()
            #expect(await real.run("apply \(options)", input: text) == .success)
            #expect(real.output == "etcdcluster/a configured\netcdcluster/b created\nsecret/s pruned\n")
            #expect(real.errors.hasPrefix("etcdcluster/a: restarts 3 members\n"))
            #expect(try await fixture.run("diff \(options)", input: text) == "")
        }
    }

    @Test("wait -f names what is not ready, ends at once for a missing record, and succeeds when all are ready")
    func wait() async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            let names = ["a", "b", "c", "d", "e"]
            let text = names.map { Self.cluster($0) + Self.secret($0) }.joined()
            _ = try await fixture.run("apply -f -", input: text)
            func markReady(_ name: String) async throws {
                var cluster = try await fixture.store.get(EtcdCluster.self, named: name, in: "default")
                cluster.status.conditions.set(
                    Condition(.ready, .true, reason: "AllMembersServe", message: ""), at: .now, generation: 1)
                _ = try await fixture.store.updateStatus(cluster)
            }
            for name in names.dropLast() { try await markReady(name) }
            let late = fixture.session()
            #expect(await late.run("wait -f - --timeout 1ms", input: text) == .timedOut)
            #expect(late.errors.contains("1 of 10 records is not ready after 1ms\nerror: etcdcluster/e is not ready"))
            let missing = fixture.session()
            #expect(await missing.run("wait -f - --timeout 1h", input: text + Self.secret("f")) == .failure)
            #expect(missing.errors.contains("secret/f does not exist"))

            let waiting = fixture.session()
            async let code = waiting.run("wait -f - --timeout 4m", input: text)
            try await eventually("the wait has begun") { waiting.errors.contains("etcdcluster/e is not ready") }
            try await markReady("e")
            #expect(await code == .success)
            #expect(waiting.output == names.map { "etcdcluster/\($0) is Ready\nsecret/\($0) exists\n" }.joined())
            #expect(try await fixture.run("wait -f - --for delete", input: Self.secret("f")) == "secret/f is deleted\n")
        }
    }
}
