@testable import Client
import Testing

/// The commands with manifests of other operators.
@Suite(.timeLimit(.minutes(5)))
struct ConvertTests {
    private static let kstone = """
        apiVersion: kstone.tkestack.io/v1alpha1
        kind: EtcdCluster
        metadata: {name: shop, namespace: kstone, annotations: {importedAddr: "http://127.0.0.1:1"}}
        spec: {clusterType: imported, totalCpu: 1}
        """

    @Test("Apply creates the namespace, convert prints the same record, and delete keeps the namespace")
    func life() async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            #expect(
                try await fixture.run("apply -f -", input: Self.kstone)
                    == "namespace/kstone created\netcdcluster/shop created\n")
            #expect(try await fixture.run("apply -f -", input: Self.kstone) == "etcdcluster/shop unchanged\n")
            let session = fixture.session()
            #expect(await session.run("convert -f -", input: Self.kstone) == .success)
            #expect(session.errors.contains("stdin:4: EtcdCluster \"shop\": spec.totalCpu: has no counterpart"))
            #expect(try await fixture.run("apply -f -", input: session.output) == "etcdcluster/shop unchanged\n")
            _ = try await fixture.run("delete -f -", input: Self.kstone)
            #expect(try await fixture.run("get namespace kstone -o name") == "namespace/kstone\n")
        }
    }
}
