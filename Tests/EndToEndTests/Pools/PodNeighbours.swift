import Model
import TestSupport
import Testing

/// What policies and people do around a cluster of one member, which has no other Pod to rely on.
struct PodNeighbours {
    private static let name = "default-orders-0"
    private static let manifest = ControllerFixture.manifest(
        "orders", size: 1, version: EtcdNumber.v3_5_16,
        more: "  placement: {pool: kubernetes}\n  resources: {memory: 1Gi}")

    let rig: PodRig
    let controller: ControllerFixture

    private var pod: RigPod {
        get async throws { try #require(try await rig.pods[Self.name]) }
    }

    /// A LimitRange adds a limit, and a quota has room for exactly one Pod.
    func createUnderLimits() async throws {
        let range: Value = [
            "apiVersion": "v1", "kind": "LimitRange", "metadata": ["name": "defaults"],
            "spec": ["limits": [["type": "Container", "default": ["cpu": "500m"]]]],
        ]
        try writeTextFile(controller.file("range.json"), range.json)
        try await rig.kubectl("create", "-f", controller.file("range.json"))
        try await rig.kubectl("create", "quota", "one", "--hard", "pods=1,requests.cpu=500m,limits.memory=1Gi")
        try await rig.addPool(to: controller, versions: [.v3_5_16])
        try await controller.apply(Self.manifest)
        try await controller.wait(for: EtcdCluster.self, "orders", until: "has its limits", timeout: .seconds(180)) {
            $0.status.conditions[.resourcesEnforced]?.status == .true && $0.status.members.first?.node.isEmpty == false
        }
        #expect(try await pod.agent[path: "resources", "limits", "cpu"] == "500m")
    }

    /// The Pod stays for each successor that Kubernetes refuses, and leaves for one that fits its place in the quota.
    func changeTemplate() async throws {
        let before = try await pod.uid
        let refused: [(spec: Value, words: String)] = [
            (["nodeselector": ["disk": "ssd"]], "unknown field \"spec.nodeselector\""),
            (["nodeselector": nil, "priorityClassName": "missing"], "no PriorityClass with name missing"),
        ]
        for (spec, words) in refused {
            try await controller.patch(EtcdHostPool.self, "kubernetes", ["spec": ["podTemplate": ["spec": spec]]])
            try await controller.wait(for: EtcdHostPool.self, "kubernetes", until: "shows the refusal") { pool in
                let message = pool.status.conditions[.ready]?.message ?? ""
                return message.contains(words) && message.contains("is not replaced")
            }
            let present = try await pod
            #expect(present.uid == before && !present.isDeleted)
        }
        try await rig.kubectl("create", "priorityclass", "missing", "--value", "10")
        try await waitForPod(after: before)
    }

    /// The Pod stays while no node would take its successor.
    func selectNodes() async throws {
        try await rig.kubectl("delete", "quota", "one")
        let (before, spec): (String, Value) = (try await pod.uid, ["nodeSelector": ["disk": "ssd"]])
        try await controller.patch(EtcdHostPool.self, "kubernetes", ["spec": ["podTemplate": ["spec": spec]]])
        try await controller.wait(for: EtcdHostPool.self, "kubernetes", until: "shows the scheduler's words") {
            $0.status.conditions[.ready]?.message.contains("didn't match Pod's node affinity/selector") == true
        }
        let present = try await pod
        #expect(present.uid == before && !present.isDeleted)
        try await rig.kubectl("label", "nodes", "--all", "disk=ssd")
        try await waitForPod(after: before)
        #expect(try await rig.pods.count == 1)
    }

    private func waitForPod(after uid: String) async throws {
        try await eventually("the Pod is replaced", timeout: .seconds(180)) {
            try await rig.pods[Self.name].map { $0.uid != uid && $0.isReady } ?? false
        }
    }

    /// The pool restores its own fields, also on an object that its watch no longer shows.
    func editObjects() async throws {
        func fields() async throws -> [Value?] {
            [
                try await rig.objects("services")["default-orders"]?[path: "spec", "selector"],
                try await rig.objects("poddisruptionbudgets")["default-orders"]?["spec"],
                try await rig.objects("secrets")["default-orders-client"]?["data"],
                try await pod.document[path: "metadata", "labels"],
            ]
        }
        try await rig.kubectl("label", "pod", Self.name, "team=db")
        let before = try await fields()
        let edits = [
            "service/default-orders": #"{"spec":{"selector":{"app":"other"}}}"#,
            "pdb/default-orders": #"{"spec":{"minAvailable":null,"maxUnavailable":5}}"#,
            "secret/default-orders-client": #"{"data":{"ca.crt":null}}"#,
            "pod/\(Self.name)": #"{"metadata":{"labels":{"lodestone.dev/owner":null,"lodestone.dev/pool":null}}}"#,
        ]
        for (object, patch) in edits { try await rig.kubectl("patch", object, "--type=merge", "-p", patch) }
        try await eventually("all fields are restored", timeout: .seconds(60)) { try await fields() == before }
    }

    /// The agent trusts the new controller only after the kubelet's sync, and nothing starts beside it meanwhile.
    func takeOver(_ process: inout ChildProcess) async throws {
        let former = try await controller.waitForCluster("orders").status.clusterID
        try await LostStoreTests.loseStore(of: controller, &process)
        try await rig.addPool(to: controller, versions: [.v3_5_16])
        try await controller.apply(Self.manifest)
        let uid = try #require(try await controller.record(EtcdHostPool.self, "kubernetes")).metadata.uid
        try await rig.kubectl(
            "label", "pod,pvc,service,secret,pdb", "-l", "lodestone.dev/pool=kubernetes",
            "lodestone.dev/pool-uid=\(uid)",
            "--overwrite")
        try await controller.wait(for: EtcdCluster.self, "orders", until: "waits for the Pod") {
            $0.status.conditions[.ready]?.message.contains("no member is started: Pod \(Self.name)") == true
        }
        try await eventually("the cluster finds its member", timeout: .seconds(120)) {
            try await rig.cause("sync")
            let cluster = try await controller.record(EtcdCluster.self, "orders")
            return cluster?.status.conditions[.ready]?.reason == "MembersExist"
        }
        try await controller.succeed("adopt", "orders", timeout: .seconds(180))
        #expect(try await controller.waitForCluster("orders").status.clusterID == former)
        #expect(rig.processes.values.map(\.count) == [1])
    }
}
