import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

/// A real kube-apiserver and kube-controller-manager on an etcd that is imported as `prod`.
struct ControlPlane {
    /// The path of kube-controller-manager, which comes in one package with kube-apiserver.
    private static let manager = (Companions.apiServer ?? "").replacing(
        "kube-apiserver", with: "kube-controller-manager")

    let server: KubernetesServer
    let controller: ControllerFixture
    let etcd: EtcdClient

    /// Runs `body` while some controllers of Kubernetes work.
    static func run(controllers: String, _ body: (ControlPlane) async throws -> Void) async throws {
        try await withRealEtcd(version: .v3_5_30) { etcd in
            let server = try await KubernetesServer(ClientAccess(endpoints: etcd.endpoints))
            defer { server.stop() }
            try await server.create("ready")
            let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: etcd.endpoints[0]))
            defer { client.close() }
            try await ControllerFixture.run { controller, _ in
                try writeTextFile(controller.file("kubernetes"), server.kubeconfig, mode: 0o600)
                let flags = [
                    "--kubeconfig=\(controller.file("kubernetes"))", "--leader-elect=false", "--secure-port=0",
                    "--kube-api-qps=200", "--controllers=serviceaccount,\(controllers)",
                ]
                let process = try await ChildProcess.start(manager, flags, output: controller.file("manager.log"))
                defer { process.signal(SIGKILL) }
                try await controller.succeed("import", "prod", "--endpoints", etcd.endpoints[0], "--drill=false")
                try await server.request("GET", "/api/v1/namespaces/default/serviceaccounts/default")
                try await body(ControlPlane(server: server, controller: controller, etcd: client))
            }
        }
    }

    /// Creates an object, and returns a reference to it for its dependents.
    @discardableResult
    func create(_ collection: String, _ json: String) async throws -> String {
        let object = try Value(json: json)
        try await server.request("POST", collection, object, accepting: [201, 409])
        let name = object[path: "metadata", "name"]?.string ?? ""
        let made = try await server.request("GET", "\(collection)/\(name)")
        let reference: Value = [
            "apiVersion": made["apiVersion"] ?? .null, "kind": made["kind"] ?? .null, "name": .string(name),
            "uid": made[path: "metadata", "uid"] ?? .null,
        ]
        return reference.json
    }

    /// The present revision, as soon as the change log has it.
    func mark() async throws -> String {
        let revision = "\(try await etcd.put("/mark", "").header.revision)"
        try await eventually("the log has revision \(revision)", timeout: .seconds(120), poll: .seconds(1)) {
            try await controller.lodestone("keys", "prod", "/mark", "--at-revision", revision).status == 0
        }
        return revision
    }

    /// The uid of each object, with those of its owners.
    func identities(_ paths: [String]) async throws -> [[Value?]] {
        var found: [[Value?]] = []
        for path in paths {
            let metadata = try await server.request("GET", path)["metadata"]
            let owners = (metadata?["ownerReferences"]?.array ?? []).map { $0["uid"] }
            found.append([metadata?["uid"], metadata?["deletionTimestamp"]] + owners)
        }
        return found
    }

    /// Waits until Kubernetes has deleted some objects.
    func waitForDeletion(of paths: [String]) async throws {
        for path in paths { try await server.request("GET", path, accepting: [404]) }
    }

    /// Runs `restore keys`.
    func restore(at revision: String, _ options: String...) async throws -> ControllerFixture.Output {
        try await controller.lodestone(all: ["restore", "keys", "prod", "--at-revision", revision] + options)
    }
}
