import Etcd
import KeyRestore
import Model
import TestSupport
import Testing

/// Objects of the past as manifests.
struct KeyManifestsTests {
    private typealias Keys = SampleKeys
    private typealias Bytes = KubernetesBytes

    @Test("An object is complete, or is left out with its reason")
    func omissions() {
        func map(_ name: String, _ more: [UInt8], kind: String = "ConfigMap") -> KeyValue {
            KeyValue(
                key: Array("/registry/configmaps/a/\(name)".utf8),
                value: Bytes.object("v1", kind, Bytes.field(1, Bytes.field(1, name) + Bytes.field(15, "")) + more))
        }
        let keys = [
            Keys.key("/app", "text"), map("known", Bytes.entry(2, "k", "v")), map("newer", Bytes.number(9, 0)),
            map("strange", Bytes.field(2, "x"), kind: "Strange"), Keys.object("deployments/a/web"),
            Keys.object("events/a/e"), Keys.object("pods/a/p", metadata: Keys.owned(by: "ReplicaSet", "r")),
            Keys.object("replicasets/a/r", metadata: Keys.owned(by: "Deployment", "web")),
            Keys.object("secrets/a/hidden"), Keys.key("/registry/secrets/a/sealed", "k8s:enc:aescbc:v1:k1:?"),
            Keys.object("secrets/a/shown", metadata: Keys.owned(by: "Deployment", "web")),
        ]
        let manifests = KeyManifests(of: keys, registry: nil) { $0.keyText.hasSuffix("hidden") }
        #expect(manifests.objects.map { $0["metadata"] } == [["name": "known"], ["name": "shown"], ["name": "web"]])
        #expect(
            manifests.omitted.map { "\($0.reason?.rawValue ?? "") \($0.name)" } == [
                "Undecodable newer", "Undecodable strange", "Secret hidden", "Undecodable sealed", "Undecodable ",
                "Event e", "Owned r", "Owned p",
            ])
        #expect(manifests.omitted.first?.detail == "this ConfigMap (v1) has unknown fields: #9")
    }

    @Test(
        "What the cluster assigns is removed",
        arguments: [
            (
                "Service", ["clusterIP": "10.0.0.1", "clusterIPs": ["10.0.0.1"], "type": "ClusterIP"],
                ["type": "ClusterIP"]
            ),
            ("Service", ["clusterIP": "None"], ["clusterIP": "None"]), ("Pod", ["nodeName": "n"], [:]),
            ("PersistentVolume", ["claimRef": ["name": "c", "uid": "u"]], ["claimRef": ["name": "c"]]),
        ] as [(String, Value, Value)])
    func assigned(kind: String, stored: Value, printed: Value) {
        let metadata: Value = [
            "deletionTimestamp": "2026-11-21T14:00:00Z", "finalizers": ["orphan", "mine"],
            "annotations": ["pv.kubernetes.io/bind-completed": "yes"],
        ]
        let key = Keys.object("things/a/x", kind: kind, metadata: metadata, spec: stored)
        let object = KeyManifests(of: [key], registry: nil) { _ in false }.objects.first
        #expect(object?["spec"] == printed && object?["metadata"] == ["name": "x", "finalizers": ["mine"]])
    }
}
