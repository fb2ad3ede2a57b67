import Model
import TestSupport
import Testing

/// A dry run of a file says what the real run does, although its records depend on each other.
@Suite(.timeLimit(.minutes(5)))
struct DryRunTests {
    private static func record(_ kind: String, _ name: String, in namespace: String, _ spec: String) -> String {
        """
        ---
        apiVersion: lodestone.dev/v1alpha1
        kind: \(kind)
        metadata: {name: \(name), namespace: \(namespace)}
        spec: \(spec)

        """
    }

    private static func cluster(_ name: String, in namespace: String) -> String {
        record(
            "EtcdCluster", name, in: namespace,
            "{provider: Imported, endpoints: [\"http://127.0.0.1:1\"], paused: true}")
    }

    private static func inspection(of cluster: String, in namespace: String) -> String {
        record("EtcdInspection", "strict", in: namespace, "{clusterRef: {name: \(cluster)}, type: Consistency}")
    }

    private static func namespace(_ name: String, clusters: Int = 9) -> String {
        let quota = "{\(Namespace.quotaPrefix)etcdclusters: \"\(clusters)\"}"
        return "---\napiVersion: v1\nkind: Namespace\nmetadata: {name: \(name), annotations: \(quota)}\n"
    }

    @Test("References, new namespaces and quotas count as in the real run, and nothing is written")
    func agreement() async throws {
        let files: [(text: String, options: [String], error: String?)] = [
            (Self.inspection(of: "one", in: "a") + Self.cluster("one", in: "a") + Self.namespace("a"), [], nil),
            (
                Self.namespace("b") + Self.cluster("one", in: "b") + Self.inspection(of: "one", in: "b"),
                ["--server-side"], nil
            ),
            (
                Self.namespace("c", clusters: 1) + Self.cluster("one", in: "c") + Self.cluster("two", in: "c"), [],
                "quota"
            ),
            (Self.cluster("one", in: "default") + Self.inspection(of: "other", in: "default"), [], "does not exist"),
        ]
        try await ControllerFixture.run { fixture, _ in
            for (text, options, error) in files {
                let path = fixture.file("all.yaml")
                try writeTextFile(path, text)
                let difference = try await fixture.call(["diff", "-f", path] + options)
                let dry = try await fixture.call(["apply", "-f", path, "--dry-run"] + options)
                let real = try await fixture.call(["apply", "-f", path] + options)
                #expect(
                    real.status == (error == nil ? 0 : 1) && error.map { real.errors.contains($0) } ?? true, "\(real)")
                // A record that a dry run had written would not be created now.
                #expect(real.output.split(separator: "\n").allSatisfy { $0.hasSuffix(" created") }, "\(real)")
                let outcomes = dry.output.split(separator: "\n").filter { $0.hasSuffix(" (dry run)") }
                #expect(outcomes.map { "\($0.dropLast(10))\n" }.joined() == real.output, "\(dry)")
                #expect(dry.status == real.status && dry.output == difference.output, "\(dry)")
                #expect(error == nil || real.output.isEmpty && dry.errors == real.errors, "\(dry)")
                #expect(difference.status == (error == nil ? 1 : 2), "\(difference)")
            }
        }
    }
}
