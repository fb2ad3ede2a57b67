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

    @Test("A new cluster of Kstone's operator runs in the controller's pool, and a later pool moves no cluster")
    func pool() async throws {
        func cluster(_ name: String) -> String {
            """
            apiVersion: kstone.tkestack.io/v1alpha2
            kind: EtcdCluster
            metadata: {name: \(name)}
            spec: {clusterType: kstone-etcd-operator, version: 3.5.16, size: 1}
            """
        }
        func pool(_ name: String) -> String {
            """
            apiVersion: lodestone.dev/v1alpha1
            kind: EtcdHostPool
            metadata: {name: \(name)}
            spec: {namespace: etcd, image: registry.example/lodestone:1, namespaces: [default]}
            """
        }
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            for manifest in [cluster("old"), pool("first"), cluster("new"), pool("second")] {
                _ = try await fixture.run("apply -f -", input: manifest)
            }
            for name in ["old", "new"] {
                #expect(try await fixture.run("apply -f -", input: cluster(name)) == "etcdcluster/\(name) unchanged\n")
                #expect(try await fixture.run("diff -f -", input: cluster(name)) == "")
                #expect(try await fixture.run("get ec \(name) -o yaml").contains("pool: first") == (name == "new"))
            }
            #expect(try await fixture.run("convert -f - --pool mine", input: cluster("a")).contains("pool: mine"))
        }
    }
}
