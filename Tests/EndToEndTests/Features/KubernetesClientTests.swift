import Glibc
import Model
import TestSupport
import Testing

/// A real kube-apiserver as the client of a cluster with TLS.
///
/// It cannot log in as a user of etcd.
@Suite(
    .timeLimit(.minutes(15)),
    .enabled(if: Companions.apiServer != nil, "put micromamba on the PATH and run scripts/fetch-companions"),
    .enabled(if: RealEtcd.isAvailable(.v3_5_16) && RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
struct KubernetesClientTests {
    @Test("The cache of kube-apiserver follows an upgrade and a recovery with a loss; a migration keeps its versions")
    func life() async throws {
        try await FeatureCluster.run(FeatureCase(.recover, .v3_5_16, .local, .nothing, .tls)) { original in
            var cluster = original
            let controller = cluster.controller
            let first = try await KubernetesServer(cluster.access)
            try await first.create("before")

            try await controller.succeed(
                "upgrade", "orders", "--to", EtcdNumber.v3_5_30, "--wait", timeout: .seconds(240))
            try await first.create("upgraded")
            try await first.waitForCache(["before", "upgraded"])

            try await controller.succeed("backup", "orders", "--wait")
            for name in ["lost-1", "lost-2"] { try await first.create(name) }
            try await first.waitForCache(["before", "lost-1", "lost-2", "upgraded"])
            for member in try await cluster.record.status.members { try controller.destroy(member) }
            try await controller.wait(for: EtcdCluster.self, "orders", until: "has no quorum") {
                [.quorumLost, .failed].contains($0.status.phase)
            }
            try await controller.succeed("recover", "orders", "--yes")
            try await first.create("recovered")
            let versions = try await first.waitForCache(["before", "recovered", "upgraded"])

            try await controller.succeed("migrate", "orders", "copy", "--size", "1", "--automatic")
            cluster.name = "copy"
            var access = first.access
            access.endpoints = try await cluster.settle().status.members.map(\.endpoint)
            first.stop()
            let second = try await KubernetesServer(access)
            #expect(try await second.waitForCache(["before", "recovered", "upgraded"]) == versions)
            try await second.create("migrated")
            try await second.waitForCache(["before", "migrated", "recovered", "upgraded"])
        }
    }
}
