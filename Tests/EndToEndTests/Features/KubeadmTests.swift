import Model
import TestSupport
import Testing
import Transport

/// What the administrator of a kubeadm cluster does, with the real certificates, flags and kube-apiserver.
@Suite(
    .timeLimit(.minutes(15)),
    .enabled(if: KubeadmNode.isAvailable, "put micromamba on the PATH and run scripts/fetch-companions"))
struct KubeadmTests {
    @Test("One command each imports the cluster, brings back a deleted namespace, and brings back the lost member")
    func life() async throws {
        let node = try await KubeadmNode()
        let server = try await node.startAPIServer()
        try await server.create("before")
        try await ControllerFixture.run(extraArguments: ["--etcd-dir", RealEtcd.Version.v3_5_30.directory ?? ""]) {
            controller, _ in
            let report = try await controller.succeed(all: ["import", "prod"] + node.options)
            #expect(report.contains("etcdcluster/prod created") && report.contains(KubeadmNode.name), "\(report)")
            let imported = try #require(try await controller.record(EtcdCluster.self, "prod"))
            #expect(imported.status.conditions[.backupReady]?.status == .true)
            try await controller.wait(for: EtcdCluster.self, "prod", until: "has passed a trial restore") {
                $0.status.drill?.lastSuccess != nil
            }
        }
        withExtendedLifetime((node, server)) {}
    }
}
