import Glibc
import Model
import TestSupport
import Testing
import Transport

/// What the administrator of a kubeadm cluster does, with the real certificates, flags and kube-apiserver.
@Suite(
    .timeLimit(.minutes(15)),
    .enabled(if: KubeadmNode.isAvailable, "put micromamba on the PATH and run scripts/fetch-companions"))
struct KubeadmTests {
    private static let shop = "/api/v1/namespaces/shop"
    private static let objects: [(collection: String, object: Value)] = [
        ("\(shop)/configmaps", ["metadata": ["name": "web"], "data": ["colour": "green"]]),
        ("\(shop)/secrets", ["metadata": ["name": "web"], "data": ["password": "c2VjcmV0"]]),
        ("\(shop)/services", ["metadata": ["name": "web"], "spec": ["clusterIP": "None"]]),
        ("/apis/rbac.authorization.k8s.io/v1/namespaces/shop/roles", ["metadata": ["name": "web"]]),
    ]

    @Test(
        "An imported cluster is encrypted and copied, gets a deleted namespace back from the copy, and its lost member")
    func life() async throws {
        let node = try await KubeadmNode()
        let server = try await node.startAPIServer()
        defer { server.stop() }
        try await server.create("before")
        let etcd = ["--etcd-dir", RealEtcd.Version.v3_5_30.directory ?? ""]
        try await ControllerFixture.run(extraArguments: etcd) { controller, _ in
            let report = try await controller.succeed(all: ["import", "prod"] + node.options, timeout: .seconds(240))
            #expect(report.contains("etcdcluster/prod created") && report.contains(KubeadmNode.name), "\(report)")
            let imported = try #require(try await controller.record(EtcdCluster.self, "prod"))
            #expect(imported.status.backup?.lastSuccessTime != nil)

            try await controller.wait(for: EtcdCluster.self, "prod", until: "has passed a trial restore") {
                $0.status.drill?.lastSuccess != nil
            }
            let storages = try await protect(controller, node, server)
            try await restoreNamespace(controller, server, storages)
            try await seal(controller, storages)
            try await restoreMember(controller, node, server)
        }
    }

    /// The first storage and the copy.
    private struct Storages {
        let first: String
        let copy: String
        /// The objects in clear when encryption was turned on.
        var earlier: Set<String> = []

        /// The objects with data in both storages, with the name of their key; nil for those in clear.
        var keys: [String: String?] {
            let objects = [first, copy].flatMap { root in filePaths(below: root).map { "\(root)/\($0)" } }.filter {
                !$0.contains("/.") && !$0.hasSuffix(".json") && !$0.hasSuffix("/lodestone-storage.txt")
            }
            return objects.reduce(into: [:]) { keys, path in
                guard let bytes = try? readFile(path) else { return }
                let isSealed = bytes.starts(with: "LODESEA2".utf8)
                keys.updateValue(isSealed ? String(decoding: bytes[78..<80], as: UTF8.self) : nil, forKey: path)
            }
        }

        var plain: Set<String> { Set(keys.filter { $0.value == nil }.keys) }
    }

    /// Turns encryption on, changes the key and adds a copy, while kube-apiserver writes.
    private func protect(_ controller: ControllerFixture, _ node: KubeadmNode, _ server: KubernetesServer) async throws
        -> Storages
    {
        var storages = Storages(first: "\(controller.data)/backups", copy: controller.file("copy"))
        let keys = try await controller.succeed("backup", "key", "new", "--id", "k1")
        try await controller.apply(keys)
        let encryption: Value = ["encryption": ["secretRef": ["name": "backup-keys"]], "log": ["interval": "1s"]]
        try await controller.patch(EtcdCluster.self, "prod", ["spec": ["backup": encryption]])
        storages.earlier = storages.plain
        try await server.request("POST", "/api/v1/namespaces", ["metadata": ["name": "shop"]], accepting: [201, 409])
        try await controller.succeed(
            all: ["import", "prod", "--keep-node-files"] + node.options, timeout: .seconds(240))

        try writeTextFile(controller.file("keys.yaml"), keys)
        try await controller.apply(
            controller.succeed("backup", "key", "new", "--id", "k2", "--add-to", controller.file("keys.yaml")))
        let copy: Value = ["name": "far", "storage": ["path": .string(storages.copy)]]
        try await controller.patch(EtcdCluster.self, "prod", ["spec": ["backup": ["copies": [copy]]]])
        for (collection, object) in Self.objects {
            try await server.request("POST", collection, object, accepting: [201, 409])
        }
        return storages
    }

    /// Encrypts what was stored before encryption was turned on, and then retires the first key.
    private func seal(_ controller: ControllerFixture, _ storages: Storages) async throws {
        #expect(!storages.plain.isEmpty && storages.plain.isSubset(of: storages.earlier))
        #expect(Set(storages.keys.values) == [nil, "k1", "k2"])
        #expect(try await controller.lodestone("report", "prod").output.contains("BackupsNotEncrypted"))
        #expect(try await controller.succeed("backup", "seal", "prod").contains("objects with a former key"))
        #expect(try await controller.lodestone("report", "prod").output.contains("BackupsHaveFormerKey"))
        try await controller.succeed("backup", "seal", "prod", "--former-keys")
        #expect(Set(storages.keys.values) == ["k2"])
        #expect(try await !controller.lodestone("report", "prod").output.contains("BackupsNotEncrypted"))
        for backup in try await controller.records(EtcdBackup.self) {
            #expect(backup.status.keyID == "k2")
            try await controller.succeed("backup", "verify", backup.metadata.name)
        }
    }

    private func restoreNamespace(_ controller: ControllerFixture, _ server: KubernetesServer, _ storages: Storages)
        async throws
    {
        let paths = [Self.shop] + Self.objects.map { "\($0.collection)/web" }
        var originals: [Value] = []
        for path in paths { originals.append(try await server.request("GET", path)) }
        let time = Timestamp.now.wholeSeconds + .seconds(1)
        try await eventually("\(time) is in the past") { Timestamp.now > time + .seconds(1) }

        let stream = try await server.watch("\(Self.shop)/configmaps?watch=true&timeoutSeconds=600")
        // The steps of the namespace controller, which does not run here.
        try await server.request("DELETE", Self.shop)
        for (collection, _) in Self.objects { try await server.request("DELETE", collection) }
        try await server.request("PUT", "\(Self.shop)/finalize", ["metadata": ["name": "shop"]], accepting: [200, 404])
        for path in paths { try await server.request("GET", path, accepting: [404]) }
        try await controller.wait(for: EtcdCluster.self, "prod", until: "has a copy up to \(time)") {
            $0.status.backup?.copies.first?.recoverableTo.map { $0 > time } ?? false
        }

        // The first storage loses its databases, so only the copy has the namespace.
        let lost = storages.keys.keys.filter { $0.hasPrefix(storages.first) && $0.contains("/snapshot.db") }
        for (index, path) in lost.enumerated() { #expect(rename(path, controller.file("lost-\(index)")) == 0) }
        try await controller.succeed(
            "restore", "keys", "prod", "--at-time", "\(time)", "--kubernetes-namespace", "shop", "--yes")
        for (index, path) in lost.enumerated() { #expect(rename(controller.file("lost-\(index)"), path) == 0) }
        var received: [UInt8] = []
        for try await part in stream {
            received += part
            if received.count(where: { $0 == UInt8(ascii: "\n") }) >= 3 { break }
        }
        let events = try received.split(separator: UInt8(ascii: "\n")).map { try Value(json: Array($0))["type"] }
        #expect(events == ["ADDED", "DELETED", "ADDED"])
        for (path, var original) in zip(paths, originals) {
            // This version selects the cache of kube-apiserver.
            let restored = try await server.request("GET", "\(path)?resourceVersion=0")
            original["metadata"]?["resourceVersion"] = restored[path: "metadata", "resourceVersion"]
            #expect(restored == original)
        }
        try await server.request(
            "POST", "\(Self.shop)/configmaps", ["metadata": ["name": "new"]], accepting: [201, 409])
    }

    private func restoreMember(_ controller: ControllerFixture, _ node: KubeadmNode, _ server: KubernetesServer)
        async throws
    {
        try await server.create("kept")
        let versions = try await server.waitForCache(["before", "kept"])
        let revision = try #require(versions.compactMap { Int64($0) }.max())
        // The cache keeps this ConfigMap unless the restore makes kube-apiserver list again.
        try await server.create("lost")
        try await server.waitForCache(["before", "kept", "lost"])
        try await controller.wait(for: EtcdCluster.self, "prod", until: "has revision \(revision) in its change log") {
            $0.status.backup?.log?.revision ?? 0 >= revision
        }
        try await node.killEtcd()
        removeTree(node.dataDirectory)

        try await controller.succeed(all: ["restore", "member", "prod", "--at-revision", "\(revision)"] + node.options)
        try await node.startEtcd()
        try await server.waitForCache(["before", "kept"])
        try await server.create("after")
        try await server.waitForCache(["after", "before", "kept"])
        try await server.request("GET", "\(Self.shop)/secrets/web")

        try await controller.succeed("recover", "prod", timeout: .seconds(240))
        let recovered = try #require(try await controller.record(EtcdCluster.self, "prod"))
        #expect(recovered.status.backup?.revision ?? 0 > revision + 1)
    }
}
