import Model
import TestSupport
import Testing
import Transport

/// A cluster of three in Pods, with TLS and users, and the independent client beside it.
struct PodStory {
    static let service = "default-orders.etcd.svc.cluster.local"

    let rig: PodRig
    let cluster: FeatureCluster
    let verifier: Verifier

    var controller: ControllerFixture { cluster.controller }

    /// Runs `body` with a new rig, and with the process of the controller.
    ///
    /// The client has only what Kubernetes gives it: the Secret, and the Service of the members or of the gateway.
    static func run(
        through route: FeatureCase.Route = .direct, _ body: (PodStory, inout ChildProcess) async throws -> Void
    ) async throws {
        try await PodRig.run { rig in
            let arguments = PodRig.controllerArguments + ["--upgrade-watch", "1s"]
            let local = ["--etcd-dir", try #require(RealEtcd.Version.v3_5_16.directory)]
            try await ControllerFixture.run(extraArguments: arguments + local) { controller, process in
                try await rig.addPool(to: controller, versions: [.v3_5_16])
                let features = FeatureCase(.create, .v3_5_16, .pods, .nothing, through: route)
                let cluster = FeatureCluster(features: features, controller: controller, imported: nil, rig: rig)
                try await cluster.create()
                var access = try await clientAccess(rig)
                if route == .gateway {
                    try await cluster.createGateway()
                    access.endpoints = ["https://default-front-gateway.etcd.svc.cluster.local:2379"]
                }
                try await waitForService(at: access.endpoints[0])
                let verifier = try await Verifier(access, isPatient: route == .gateway)
                try await body(PodStory(rig: rig, cluster: cluster, verifier: verifier), &process)
            }
        }
    }

    /// A Service gets a Pod after its next readiness probe, which can be seconds after the record is ready.
    private static func waitForService(at url: String) async throws {
        let (engine, endpoint) = (HTTPEngine(name: "service"), try Endpoint(url: url))
        defer { engine.shutdown() }
        try await eventually("the Service accepts connections", timeout: .seconds(60)) {
            (try? await TCPProbe.connect(to: endpoint, timeout: .seconds(2), on: engine)) != nil
        }
    }

    private static func clientAccess(_ rig: PodRig) async throws -> ClientAccess {
        let secret = try await eventually("Kubernetes has the Secret for clients") {
            try await rig.objects("secrets")["default-orders-client"]?["data"]
        }
        func text(_ key: String) -> String {
            String(decoding: secret[key]?.string.flatMap { Base64.decode($0) } ?? [], as: UTF8.self)
        }
        #expect(text("service") == "https://\(service):2379")
        return ClientAccess(
            endpoints: ["https://\(service):2379"], authority: text("ca.crt"), certificate: text("tls.crt"),
            key: text("tls.key"), password: "first")
    }

    /// Runs one part of a story, after which the client must work and the cluster must have all its writes.
    func chapter(_ name: String, _ body: () async throws -> Void) async throws {
        let start = ContinuousClock.now
        print("== \(name)")
        try await body()
        try await verifier.waitForProgress()
        try await verifier.pause()
        try await verifier.expectContent(lost: nil, mayBeCompacted: false)
        try await verifier.waitForProgress()
        print("   \(ContinuousClock.now - start)")
    }

    /// Waits until the cluster is ready, and each member in a Pod gets clients.
    @discardableResult
    func settle(
        _ what: String = "is ready", _ isDone: @escaping @Sendable (EtcdCluster) -> Bool = { _ in true }
    ) async throws -> EtcdCluster {
        try await eventually("the Pods of all members are ready", timeout: .seconds(60)) { () -> EtcdCluster? in
            let (record, pods) = (try await cluster.settle(what, isDone), try await rig.pods)
            return record.status.members.allSatisfy { pods[RigPod.name(of: $0)]?.isReady == true } ? record : nil
        }
    }

    /// The member that leads, or one that does not.
    func member(leading: Bool) async throws -> MemberStatus {
        let status = try await settle("has a leader") { !$0.status.leader.isEmpty }.status
        return try #require(status.members.last { ($0.name == status.leader) == leading })
    }

    /// The Pod of a member.
    func pod(of member: MemberStatus) async throws -> RigPod {
        try #require(try await rig.pods[RigPod.name(of: member)])
    }

    /// The IDs of the members.
    var ids: Set<String> {
        get async throws { Set(try await cluster.record.status.members.map(\.id)) }
    }

    /// Changes the spec of the cluster or of the pool with a merge patch.
    func patch(_ type: (some Resource).Type, _ name: String, spec: Value) async throws {
        try await controller.patch(type, name, ["spec": spec])
    }

    /// Expects that at least two members run all the time.
    func keepingQuorum(_ body: () async throws -> Void) async throws {
        let watcher = Task { [rig] in
            var fewest = Int.max
            repeat {
                fewest = min(fewest, rig.processes.count)
            } while (try? await Task.sleep(for: .seconds(0.2))) != nil
            return fewest
        }
        defer { watcher.cancel() }
        try await body()
        watcher.cancel()
        #expect(await watcher.value >= 2, "two members were down at once")
    }
}
