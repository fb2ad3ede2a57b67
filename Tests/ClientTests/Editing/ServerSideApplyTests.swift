@testable import Client
import Model
import Store
import TestSupport
import Testing

struct ServerSideApplyTests {
    private static let manifest = """
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata:
          name: orders
          labels: {team: red}
        spec:
          version: 3.4.23
          paused: true

        """

    private func record(_ fixture: ControllerFixture) async throws -> Value {
        try Value(json: Array(try await fixture.run("get ec orders -o json --show-managed-fields").utf8))
    }

    private func managers(_ record: Value) -> [String] {
        (record[path: "metadata", "managedFields"]?.array ?? []).map {
            "\($0["manager"]?.string ?? "")/\($0["operation"]?.string ?? "")"
        }.sorted()
    }

    @Test("Applied fields are owned, stay unchanged when applied again, and are removed with the manifest's field")
    func owned() async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            let line = "apply --server-side -f -"
            #expect(try await fixture.run(line, input: Self.manifest) == "etcdcluster/orders created\n")
            #expect(managers(try await record(fixture)) == ["lodestone-apply/Update", "lodestone/Apply"])
            #expect(!(try await fixture.run("get ec orders -o yaml")).contains("managedFields"))
            #expect(try await fixture.run(line, input: Self.manifest) == "etcdcluster/orders unchanged\n")
            let less = Self.manifest.replacing("  paused: true\n", with: "").replacing(
                "  labels: {team: red}\n", with: "")
            let dry = line + " --dry-run"
            #expect(try await fixture.run(dry, input: less).hasSuffix("\netcdcluster/orders configured (dry run)\n"))
            #expect(
                try await fixture.run("diff --server-side -f -", input: less, .failure).contains("-    team: red\n"))
            #expect(try await fixture.run(dry, input: Self.manifest) == "etcdcluster/orders unchanged (dry run)\n")
            #expect(try await record(fixture)[path: "spec", "paused"] == true)
            #expect(try await fixture.run(line, input: less) == "etcdcluster/orders configured\n")
            let now = try await record(fixture)
            #expect(now[path: "spec", "paused"] != true && now[path: "metadata", "labels", "team"] == nil)
        }
    }

    @Test("A field of another manager is a conflict at its line; only --force-conflicts takes it over")
    func conflict() async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            _ = try await fixture.run("apply --server-side -f -", input: Self.manifest)
            let other = Self.manifest.replacing("paused: true", with: "paused: false")
            let refused = fixture.session()
            #expect(await refused.run("apply --server-side --field-manager ci -f -", input: other) == .failure)
            #expect(
                refused.errors.contains("stdin:8: EtcdCluster \"orders\": spec.paused: conflict with \"lodestone\"")
                    && refused.errors.contains("use --force-conflicts to take over the field"), "\(refused.errors)")
            #expect(try await record(fixture)[path: "spec", "paused"] == true)
            let forced = "apply --server-side --field-manager ci --force-conflicts -f -"
            #expect(try await fixture.run(forced, input: other) == "etcdcluster/orders configured\n")
            #expect(try await record(fixture)[path: "spec", "paused"] == false)
            #expect(managers(try await record(fixture)) == ["ci/Apply", "lodestone-apply/Update", "lodestone/Apply"])
        }
    }

    @Test("Fields of a plain apply are taken over by server-side apply")
    func takenOver() async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            _ = try await fixture.run("apply -f -", input: Self.manifest)
            #expect(managers(try await record(fixture)) == ["lodestone-apply/Update"])
            let less = Self.manifest.replacing("  paused: true\n", with: "  deletionPolicy: Delete\n")
            #expect(try await fixture.run("apply --server-side -f -", input: less) == "etcdcluster/orders configured\n")
            let now = try await record(fixture)
            #expect(managers(now) == ["lodestone-apply/Update", "lodestone/Apply"])
            #expect(now[path: "spec", "paused"] != true && now[path: "spec", "deletionPolicy"] == "Delete")
        }
    }

    @Test("An option that needs another option is rejected without it")
    func mistakes() async {
        let session = TestSession()
        #expect(await session.run("apply -f x --force-conflicts") == .usage)
        #expect(session.errors.contains("\"--force-conflicts\" needs \"--server-side\""))
    }
}
