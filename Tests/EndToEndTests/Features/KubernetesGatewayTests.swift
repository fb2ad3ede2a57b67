import Model
import TestSupport
import Testing

/// A real kube-apiserver and the independent client behind a gateway, in front of a cluster with TLS and users.
@Suite(
    .timeLimit(.minutes(30)), .enabled(if: Soak.isLong, "takes many minutes; make soak runs it"),
    .enabled(if: Companions.apiServer != nil, "put micromamba on the PATH and run scripts/fetch-companions"),
    .enabled(if: Verifier.isInstalled, "needs python3-h2"),
    .enabled(if: RealEtcd.isAvailable(.v3_5_16) && RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
struct KubernetesGatewayTests {
    @Test("No client notices an upgrade, the drain of every host, a migration or its rollback")
    func plannedWork() async throws {
        let features = FeatureCase(.upgrade, .v3_5_16, .local, .nothing, through: .gateway)
        try await FeatureCluster.run(features) { cluster in
            let controller = cluster.controller
            let agent = try await controller.addHost(arguments: FeatureCluster.etcdDirectories)
            let server = try await KubernetesServer(Self.addUser(cluster))
            try await server.create("first")
            let verifier = try await Verifier(cluster.clientAccess, isPatient: true)
            let traffic = try await KubernetesTraffic(server)
            defer { traffic.stop() }

            // Each drain replaces all members, and so the leader.
            for command in [
                "upgrade orders --to \(EtcdNumber.v3_5_30) --wait", "host drain local", "host uncordon local",
                "host drain rack2",
                "host uncordon rack2", "migrate orders copy --way-back --automatic", "migrate rollback orders-to-copy",
            ] {
                try await controller.succeed(
                    all: command.split(separator: " ").map { String($0) }, timeout: .seconds(600))
                try await traffic.expectProgress(after: command)
                try await verifier.waitForProgress()
                try #require(verifier.errors.isEmpty, "\(command): \(verifier.errors.prefix(10))")
                let gateway = try #require(try await controller.record(EtcdGateway.self, "front"))
                #expect(gateway.clusterName == (command.hasPrefix("migrate orders") ? "copy" : "orders"))
            }

            try await server.waitForCache((try await traffic.finish() + ["first"]).sorted())
            try await verifier.pause()
            try await verifier.expectContent(lost: nil, mayBeCompacted: false)
            server.stop()
            try await agent.end()
        }
    }

    /// Adds the user of kube-apiserver, which logs in by the name in its certificate.
    private static func addUser(_ cluster: FeatureCluster) async throws -> ClientAccess {
        var record = try await cluster.record.document
        record["spec"]?["auth"]?["users"] = [["name": "kube", "roles": ["root"]]]
        try await cluster.apply([
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdCluster", "metadata": ["name": "orders"],
            "spec": try #require(record["spec"]),
        ])
        var access = try await cluster.clientAccess
        access.password = ""
        access.use(
            try await cluster.controller.wait(for: Secret.self, "orders-client-kube", until: "exists") { _ in true })
        for endpoint in access.endpoints {
            var single = access
            single.endpoints = [endpoint]
            try await ClientAccess.succeed("\(endpoint) knows the user") { try await single.etcdctl("get", "x") }
        }
        return access
    }
}
