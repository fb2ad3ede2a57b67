import Manifests
import Model
import Testing

/// Where a new cluster of Kstone's operator runs.
struct KstonePoolTests {
    private func convert(
        annotations: String = "", spec: String = "", pools: [String] = [], choice: PoolChoice = PoolChoice()
    ) throws -> (spec: Value?, warnings: String) {
        let cluster = """
            apiVersion: kstone.tkestack.io/v1alpha2
            kind: EtcdCluster
            metadata: {name: shop, annotations: {\(annotations)}}
            spec: {clusterType: kstone-etcd-operator, version: 3.5.16, size: 3, \(spec)}
            """
        let documents = pools.enumerated().map { index, namespace in
            """
            apiVersion: lodestone.dev/v1alpha1
            kind: EtcdHostPool
            metadata: {name: p\(index)}
            spec: {namespace: etcd, image: registry.example/lodestone:1, namespaces: ["\(namespace)"]}
            """
        }
        let text = ([cluster] + documents).joined(separator: "\n---\n")
        let (manifests, warnings) = try ManifestReader.convert(
            [ManifestSource(file: "a.yaml", bytes: Array(text.utf8))], namespace: "kstone", pools: choice)
        return (manifests.first?.document["spec"], warnings.map { "\($0)" }.joined(separator: "\n"))
    }

    @Test(
        "A pool is used if it is named, if the cluster runs there, or if it is the only one for a new cluster",
        arguments: [
            ([], "", nil, nil, "on Lodestone's machines"), (["other"], "", nil, nil, "on Lodestone's machines"),
            (["other", "kstone"], "", nil, "p1", "the only pool"), (["*"], "", nil, "p0", "the only pool"),
            (["*", "kstone"], "", nil, nil, "several pools (p0, p1)"),
            (["*"], "lodestone.dev/pool: mine", nil, "mine", "in the pool \"mine\""),
            (["*"], "", "", nil, "stays on machines"), (["*"], "", "old", "old", "stays in the pool"),
            ([], "lodestone.dev/pool: mine", "", "mine", "in the pool \"mine\""),
        ] as [([String], String, String?, String?, String)])
    func choice(grants: [String], annotations: String, present: String?, pool: String?, note: String) throws {
        var choice = PoolChoice()
        if let present {
            var cluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: "shop", namespace: "kstone")
            cluster.spec.placement = ClusterPlacement()
            cluster.spec.placement?.pool = present
            choice.existing = [cluster]
        }
        let result = try convert(annotations: annotations, spec: "totalMem: 4", pools: grants, choice: choice)
        #expect(result.spec?[path: "placement", "pool"]?.string == pool)
        #expect(result.spec?["resources"] == (pool == nil ? nil : ["memory": "4Gi"]))
        #expect(result.warnings.contains(note), "\(result.warnings)")
    }

    @Test(
        "Limits become resources, and what is left out is named",
        arguments: [
            ("totalCpu: 2, totalMem: 8, diskSize: 50", "2", "8Gi", "spec.storage.quota decides it"),
            (
                "totalCpu: 0, resources: {limits: {cpu: 0.5, memory: 1Gi}, requests: {cpu: 100m}}", "500m", "1Gi",
                "raised"
            ),
            ("resources: {requests: {memory: 1Gi}}", nil, nil, "would become a limit too"),
            ("resources: {limits: {cpu: 10m, memory: 2048Mi}}", nil, "2Gi", "at least 100m"),
            ("tolerations: [{key: a}]", nil, nil, "the pool's spec.podTemplate"),
        ] as [(String, String?, String?, String)])
    func resources(spec: String, cpu: String?, memory: String?, warning: String) throws {
        let result = try convert(spec: spec, choice: PoolChoice(named: "p"))
        #expect(result.spec?[path: "resources", "cpu"]?.string == cpu)
        #expect(result.spec?[path: "resources", "memory"]?.string == memory)
        #expect(result.warnings.contains(warning) && !result.warnings.contains("no counterpart"), "\(result.warnings)")
    }
}
