import TestSupport
import Testing
import Transport

@testable import Etcd

@Suite(.timeLimit(.minutes(5)))
struct KubernetesKeysTests {
    @Test(
        "A key or its value shows the data of Kubernetes under any prefix",
        arguments: [
            ("/registry/pods/a/b", "", true), ("compact_rev_key", "", true), ("/tenant/pods/a/b", "k8s\0x", true),
            ("/a/b/secrets/a/b", "k8s:enc:aescbc:v1:key:x", true),
            ("/tenant/apiregistration.k8s.io/apiservices/v1.", "{}", true), ("/tenant/pods/a/b", "{}", false),
            ("/service/leader", "k8s-node-1", false),
        ])
    func marks(key: String, value: String, isMarked: Bool) {
        let (key, value) = (Array(key.utf8), Array(value.utf8))
        let found = key.withUnsafeBytes { key in value.withUnsafeBytes { KubernetesKeys.isMarked(key, value: $0) } }
        #expect(found == isMarked)
    }

    @Test("A member and its snapshot show the objects of a tenant behind other keys")
    func tenant() async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            func found() async throws -> [Bool] {
                let path = "\(etcd.scratchDirectory)/\(uniqueName()).db"
                try await etcd.etcdctl("snapshot", "save", path)
                return [
                    try await KubernetesKeys.areIn(client, timeout: .seconds(30)),
                    try DatabaseFile(path: path).summary().isKubernetes,
                ]
            }
            for key in ["/a", "/b/c", "/b/d/e", "z"] { try await etcd.etcdctl("put", key, "{}") }
            let before = try await found()
            try await etcd.etcdctl("put", "/tenant/secrets/a/b", "k8s:enc:aescbc:v1:key:x")
            let after = try await found()
            #expect(before == [false, false])
            #expect(after == [true, true])
        }
    }
}
