import Model
import Testing

/// Which fields of pools, and of clusters in them, are valid.
struct PoolFieldsTests {
    @Test(
        "Each invalid field of a pool is named",
        arguments: [
            (#"{"spec":{"etcdImages":{"3.5.16":"a:1"},"storageClass":"a.b","namespaces":["*","team"]}}"#, nil),
            (#"{"metadata":{"name":"a.b"}}"#, "metadata.name"),
            (#"{"metadata":{"name":"\#(String(repeating: "a", count: 41))"}}"#, "metadata.name"),
            (#"{"spec":{"namespace":"a.b"}}"#, "spec.namespace"),
            (#"{"spec":{"clusterDomain":"cluster.local."}}"#, "spec.clusterDomain"),
            (#"{"spec":{"storageClass":"Fast"}}"#, "spec.storageClass"),
            (#"{"spec":{"image":"a b"}}"#, "spec.image"),
            (#"{"spec":{"etcdImages":{"v3.5.16":"a"}}}"#, "spec.etcdImages"),
            (#"{"spec":{"etcdImages":{"3.5":"a"}}}"#, "spec.etcdImages"),
            (#"{"spec":{"etcdImages":{"3.5.16":""}}}"#, "spec.etcdImages"),
            (#"{"spec":{"namespaces":["team-*"]}}"#, "spec.namespaces[0]"),
            (#"{"spec":{"podTemplate":{"spec":{"volumes":[{}]}}}}"#, "spec.podTemplate.spec.volumes"),
            (#"{"spec":{"podTemplate":{"spec":{"hostNetwork":true}}}}"#, "spec.podTemplate.spec.hostNetwork"),
            (
                #"{"spec":{"podTemplate":{"metadata":{"labels":{"lodestone.dev/pool":"a"}}}}}"#,
                "spec.podTemplate.metadata.labels"
            ),
        ] as [(String, String?)])
    func validation(patch: String, field: String?) throws {
        let document = PoolWorld().pool.document.merging(patch: try Value(json: patch))
        var found: [String] = []
        do throws(InvalidRecord) {
            _ = try EtcdHostPool(document: document)
        } catch {
            found = error.problems.map(\.path.description)
        }
        #expect(found.count == (field == nil ? 0 : 1) && found.allSatisfy { $0.hasPrefix(field ?? "") }, "\(found)")
    }

    @Test("A cluster in a pool names no place on a machine")
    func places() {
        var cluster = PoolWorld.cluster("orders")
        cluster.spec.learners = ClusterLearners()
        cluster.spec.learners?.hostSelector = ["city": "far"]
        #expect(cluster.validate().map(\.path.description) == [] && cluster.spec.learnerPool == "")
        cluster.spec.learners?.pool = "other"
        cluster.spec.placement?.hostSelector = ["disk": "fast"]
        cluster.spec.storage.walPath = "/wal"
        #expect(
            cluster.validate().map(\.path.description) == [
                "spec.placement.hostSelector", "spec.learners.hostSelector", "spec.storage.walPath",
            ])
    }
}
