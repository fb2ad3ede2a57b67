@testable import Client
import Model
import TestSupport
import Testing

/// What `-n` means for commands that take more than one name.
struct NamespaceOptionTests {
    private static let elsewhere = Sample.cluster("orders").replacing(
        "name: orders", with: "name: orders\n  namespace: prod")

    @Test(
        "A manifest of another namespace than that of -n causes a warning; the variable only completes manifests",
        arguments: [
            ("apply -f - --dry-run=client -n shop", false), ("apply -f - --dry-run=client -n prod", true),
            ("-n shop apply -f - --dry-run=client", false), ("apply -f - --dry-run=client", true),
        ])
    func manifests(line: String, isValid: Bool) async {
        let session = TestSession(environment: ["LODESTONE_NAMESPACE": "shop"])
        #expect(await session.run(line, input: Self.elsewhere) == .success)
        let problem =
            "warning: stdin:5: EtcdCluster \"orders\": metadata.namespace: is \"prod\", but the command line has -n shop; "
            + "the manifest decides\n"
        #expect(session.errors == (isValid ? "" : problem))
    }

    @Test("Delete refuses such a manifest")
    func deletion() async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            let session = fixture.session()
            #expect(await session.run("delete -n shop -f -", input: Self.elsewhere) == .failure)
            #expect(session.errors.contains("metadata.namespace: is \"prod\""), "\(session.errors)")
            let missing = fixture.session()
            #expect(await missing.run("migrate watch nope -n shop") == .failure)
            #expect(missing.errors.hasSuffix("see `lodestone get em -n shop`\n"), "\(missing.errors)")
        }
    }

    @Test("A silence concerns the clusters of the namespace")
    func silence() {
        #expect(NotifierSilenceCommand.places(of: ["a", "b/c"], in: "shop") == ["shop/a", "b/c"])
        #expect(NotifierSilenceCommand.places(of: ["a", "b/c"], in: "default") == ["a", "b/c"])
        #expect(NotifierSilenceCommand.places(of: ["a", "b/c"], in: nil) == ["a", "b/c"])
        #expect(NotifierSilenceCommand.places(of: [], in: "shop").isEmpty)
    }
}
