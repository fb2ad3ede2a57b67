import Crypto
import Model
import TestSupport
import Testing

/// What a user does to a cluster in Pods.
struct PodChanges {
    let story: PodStory

    private var rig: PodRig { story.rig }
    private var controller: ControllerFixture { story.controller }

    /// The members are in three zones, and the budget lets one of them go.
    func expectSpread() async throws {
        try await story.settle()
        #expect(try await rig.pods.values.map(\.node).sorted() == PodRig.nodes)
        try await eventually("the budget allows one disruption") {
            let budget = try await rig.objects("poddisruptionbudgets")["default-orders"]
            return budget?[path: "status", "disruptionsAllowed"] == 1
        }
    }

    func useFromOtherNamespace() async throws {
        try await story.cluster.apply(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "other"]])
        let manifest = ControllerFixture.manifest(
            "x", version: EtcdNumber.v3_5_16, more: "  placement: {pool: kubernetes}")
        let result = try await controller.apply(manifest.replacing("name: x", with: "name: x\n  namespace: other"))
        #expect(result.status == 1 && result.errors.contains("spec.placement.pool"), "\(result)")
        #expect(try await !rig.pods.keys.contains { $0.hasPrefix("other-") })
    }

    /// A cluster whose Pod fits no node shows the scheduler's words, and starts when its spec is corrected.
    func askForTooMuch() async throws {
        let more = "  placement: {pool: kubernetes}\n  resources: {memory: 500Gi}"
        try await controller.apply(
            ControllerFixture.manifest("large", size: 1, version: EtcdNumber.v3_5_16, more: more))
        try await controller.wait(for: EtcdCluster.self, "large", until: "has the reason of the scheduler") {
            $0.status.conditions.contains { $0.message.contains("3 Insufficient memory") }
        }
        try await story.patch(EtcdCluster.self, "large", spec: ["resources": ["memory": "4Gi"]])
        try await controller.waitForCluster("large")
        try await controller.succeed("delete", "ec", "large", "--unprotect")
        try await eventually("its Pod is gone", timeout: .seconds(60)) {
            try await !rig.pods.keys.contains { $0.hasPrefix("default-large-") }
        }
    }

    func changeResources() async throws {
        try await renewPods {
            try await story.patch(EtcdCluster.self, "orders", spec: ["resources": ["memory": "6Gi", "cpu": "2"]])
        } until: {
            $0.agent[path: "resources", "limits", "memory"] == "6Gi"
        }
    }

    /// An image that cannot be pulled costs one member, until the pool names a good one.
    func changeImage() async throws {
        let good: Value = "registry.example/lodestone:2"
        try await renewPods {
            try await story.patch(EtcdHostPool.self, "kubernetes", spec: ["image": "registry.example/misspelled:2"])
            try await eventually("a host shows that the image is missing", timeout: .seconds(90)) {
                try await controller.records(EtcdHost.self).contains {
                    $0.status.pod?.problem.contains("misspelled") == true
                }
            }
            try await story.verifier.waitForProgress()
            try await story.patch(EtcdHostPool.self, "kubernetes", spec: ["image": good])
        } until: {
            $0.agent["image"] == good
        }
    }

    private func renewPods(_ change: () async throws -> Void, until isNew: (RigPod) -> Bool) async throws {
        let ids = try await story.ids
        try await story.keepingQuorum {
            try await change()
            try await eventually("all Pods are new and ready", timeout: .seconds(180)) {
                let pods = try await rig.pods.values
                return pods.count == 3 && pods.allSatisfy { $0.isReady && isNew($0) }
            }
            try await story.settle()
        }
        #expect(try await story.ids == ids)
    }

    /// A claim has three times the quota and 1Gi.
    func raiseQuota() async throws {
        let pods = try await rig.pods.mapValues(\.uid)
        try await story.patch(EtcdCluster.self, "orders", spec: ["storage": ["quota": "3Gi"]])
        try await eventually("the claims have grown", timeout: .seconds(60)) {
            let claims = try await rig.objects("persistentvolumeclaims")
            return pods.keys.allSatisfy { claims[$0]?[path: "status", "capacity", "storage"] == "10Gi" }
        }
        try await story.settle()
        #expect(try await rig.pods.mapValues(\.uid) == pods)
    }

    /// The programs of a new version reach the Pods that run: from its image, or from the controller.
    func upgrade(fromImage: Bool) async throws {
        let (pods, ids) = (try await rig.pods.mapValues(\.uid), try await story.ids)
        if fromImage {
            var images: Value = [:]
            images[EtcdNumber.v3_5_30] = .string("registry.example/etcd:v\(EtcdNumber.v3_5_30)")
            try await story.patch(EtcdHostPool.self, "kubernetes", spec: ["etcdImages": images])
            for name in pods.keys {
                try await controller.wait(for: EtcdHost.self, name, until: "has etcd \(EtcdNumber.v3_5_30)") {
                    $0.status.etcdVersions.contains(EtcdNumber.v3_5_30)
                }
            }
        } else {
            try await addRelease()
        }
        try await story.keepingQuorum {
            try await controller.succeed(
                "upgrade", "orders", "--to", EtcdNumber.v3_5_30, "--wait", timeout: .seconds(300))
        }
        try await story.settle("is upgraded") { $0.status.members.allSatisfy { $0.version == EtcdNumber.v3_5_30 } }
        #expect(try await rig.pods.mapValues(\.uid) == pods)
        #expect(try await story.ids == ids)
    }

    private func addRelease() async throws {
        let host = try await controller.record(EtcdHost.self, try await story.member(leading: true).host)
        let folder = "etcd-v\(EtcdNumber.v3_5_30)-linux-\(try #require(host).status.architecture)"
        let (path, programs) = (controller.file("\(folder).tar.gz"), try #require(RealEtcd.Version.v3_5_30.directory))
        let packed = try await ChildProcess.run(
            "/usr/bin/tar",
            ["-chf", path, "-I", "gzip -1", "--transform", "s,^,\(folder)/,", "-C", programs, "etcd", "etcdutl"])
        try #require(packed.status == 0, "\(packed.errors)")
        try await controller.succeed("etcd", "add", path, "--sha256", Hex.encode(SHA256.hash(try readFile(path))))
    }

    /// The members move to the controller's machine and back, one after the other.
    func moveToMachineAndBack() async throws {
        for pool in ["", "kubernetes"] {
            let placement: Value = ["pool": pool.isEmpty ? nil : .string(pool)]
            try await story.patch(EtcdCluster.self, "orders", spec: ["placement": placement])
            try await story.cluster.settle("has moved to \(pool.isEmpty ? "the machine" : pool)") { record in
                let members = record.status.members
                return members.count == 3 && members.allSatisfy { $0.endpoint.contains(PodRig.router) == pool.isEmpty }
            }
            let access = try await story.cluster.access
            try story.verifier.update { $0 = access }
            try await story.verifier.waitForProgress()
            try await eventually("the former members have ended", timeout: .seconds(60)) {
                let counts = [try await rig.pods.count, rig.processes.count, controller.members.count]
                return counts == (pool.isEmpty ? [0, 0, 3] : [3, 3, 0])
            }
        }
    }

    func scaleDown() async throws {
        let before = Set(try await story.settle().status.members.map(RigPod.name))
        try await controller.succeed("scale", "ec/orders", "--size", "1")
        let left = try await story.settle("has one member") { $0.status.members.count == 1 }.status.members
        try await waitForQuarantine(of: before.subtracting(left.map(RigPod.name)))
    }

    /// Only the claims stay; out of the quarantine they get Pods, and `undelete` starts the cluster from them.
    func deleteAndUndelete() async throws {
        try await story.verifier.pause()
        let names = Set(try await story.settle().status.members.map(RigPod.name))
        try await controller.succeed("delete", "ec", "orders", "--unprotect")
        try await waitForQuarantine(of: names)
        try await eventually("the Service, the budget and the Secret for clients are gone", timeout: .seconds(60)) {
            var names: [String] = []
            for kind in ["services", "poddisruptionbudgets", "secrets"] { names += try await rig.objects(kind).keys }
            return !names.contains("default-orders") && !names.contains("default-orders-client")
        }
        try await rig.kubectl("label", "pvc", "-l", "lodestone.dev/owner=default-orders", "lodestone.dev/quarantined-")
        try await eventually("each claim has a host that answers", timeout: .seconds(90)) {
            let ready = try await controller.records(EtcdHost.self).filter {
                $0.spec.pod != nil && $0.status.conditions[.ready]?.status == .true
            }
            return try await ready.count == rig.objects("persistentvolumeclaims").count
        }
        try await controller.succeed("undelete", "orders")
        try await story.settle()
        var access = try await story.cluster.access
        access.endpoints = story.verifier.access.endpoints
        try story.verifier.update { $0 = access }
    }

    private func waitForQuarantine(of names: Set<String>) async throws {
        try await eventually("only the claims of \(names.sorted()) are left", timeout: .seconds(90)) {
            let (claims, pods) = (try await rig.objects("persistentvolumeclaims"), try await rig.pods)
            return names.allSatisfy {
                pods[$0] == nil && claims[$0]?[path: "metadata", "labels", "lodestone.dev/quarantined"] != nil
            }
        }
    }
}
