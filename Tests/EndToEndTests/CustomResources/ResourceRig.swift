import Model
import TestSupport
import Testing

/// A controller with the definitions, the rights and the pool of the Helm chart, and the namespace `shop` beside it.
///
/// The controller runs outside Kubernetes, with a token of the chart's service account.
struct ResourceRig {
    static let images =
        "image.repository=registry.example/lodestone,etcd.repository=registry.example/etcd,"
        + "etcd.versions={\(EtcdNumber.v3_5_30)}"
    static let isPossible = PodRig.isPossible && !Companions.versions(of: "helm").isEmpty

    let rig: PodRig
    let controller: ControllerFixture

    static func run(_ body: (ResourceRig, inout ChildProcess) async throws -> Void) async throws {
        try await PodRig.run { rig in
            let etcd = ["--etcd-dir", try #require(RealEtcd.Version.v3_5_30.directory)]
            try await ControllerFixture.run(extraArguments: PodRig.controllerArguments + etcd) { controller, process in
                let resources = ResourceRig(rig: rig, controller: controller)
                try await rig.kubectl("delete", "role,rolebinding", "lodestone")
                try await rig.kubectl("create", "namespace", "shop")
                try await rig.kubectl("label", "namespace", "shop", "pod-security.kubernetes.io/enforce=restricted")
                try await rig.kubectl(
                    "-n", "shop", "create", "rolebinding", "team", "--clusterrole=edit", "--user=team")
                for namespace in ["shop", "etcd"] {
                    try await rig.kubectl(
                        "-n", namespace, "create", "quota", "all", "--hard=requests.cpu=4,requests.memory=8Gi")
                }
                try await resources.helm(
                    "install", "lodestone", "lodestone", "--set=\(images),replicas=0,customResources.namespaces={shop}",
                    "--set=networkPolicy.enabled=true,ingress.enabled=true,ingress.host=lodestone.example")
                try await resources.addPool()
                try await eventually("the role `edit` includes the new kinds") {
                    try await rig.kubectl("get", "clusterrole", "edit", "--output=json").contains("etcdclusters")
                }
                try await body(resources, &process)
            }
        }
    }

    /// Applies the pool of the chart, as its container would.
    func addPool() async throws {
        let token = try await rig.kubectl("create", "token", "lodestone").filter { !$0.isNewline }
        var config = try Value(json: readTextFile("\(rig.directory)/controller.kubeconfig") ?? "")
        config["users"] = [["name": "controller", "user": ["token": .string(token)]]]
        let secret: Value = [
            "apiVersion": "v1", "kind": "Secret", "metadata": ["name": "kubernetes", "namespace": "lodestone-system"],
            "stringData": ["kubeconfig": .string(config.json)],
        ]
        let namespace: Value = ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "lodestone-system"]]
        let pool = try await rig.kubectl("get", "configmap", "lodestone-pool", #"--output=jsonpath={.data.pool\.yaml}"#)
        for manifest in [namespace.json, secret.json, pool + "  kubeconfigSecretRef: {name: kubernetes}\n"] {
            let result = try await controller.apply(manifest)
            try #require(result.status == 0, "\(result.errors)")
        }
    }

    /// Runs the newest Helm, which must succeed; the third word of an installation is a chart of the project.
    func helm(_ arguments: String...) async throws {
        var arguments = arguments
        if arguments[0] == "install" { arguments[2] = "\(Project.root)/manifests/helm/\(arguments[2])" }
        let result = try await ChildProcess.run(
            try #require(Companions.versions(of: "helm").last).path, arguments,
            environment: ["KUBECONFIG": "\(rig.directory)/admin.kubeconfig", "HOME": rig.directory],
            timeout: .seconds(320))
        try #require(result.status == 0, "\(result.errors)")
    }

    /// Applies a manifest as a user who has only the role `edit` in the namespace `shop`.
    func apply(_ manifest: String) async throws -> String {
        let path = controller.file("\(uniqueName()).yaml")
        try writeTextFile(path, manifest)
        return try await rig.kubectl("--as=team", "-n", "shop", "apply", "-f", path)
    }

    func patch(_ object: String, _ patch: Value) async throws {
        try await rig.kubectl("-n", "shop", "patch", object, "--type=merge", "-p", patch.json)
    }

    func object(_ name: String) async throws -> Value {
        try Value(json: try await rig.kubectl("-n", "shop", "get", name, "-o", "json"))
    }

    /// A record of the namespace `shop`.
    func record(_ name: String) async throws -> Value {
        try Value(json: try await controller.succeed("get", name, "-n", "shop", "-o", "json"))
    }

    func wait(_ object: String, for goal: String = "condition=Ready") async throws {
        try await rig.kubectl("-n", "shop", "wait", object, "--for=\(goal)", "--timeout=180s")
    }

    /// Waits until the condition Ready of a resource has a reason, and returns its message.
    func message(of name: String, for reason: Value) async throws -> String {
        try await eventually("\(name) reports \(reason.json)", timeout: .seconds(90)) {
            let ready = try await object(name)[path: "status", "conditions"]?.array?.first { $0["type"] == "Ready" }
            return ready?["reason"] == reason ? ready?["message"]?.string : nil
        }
    }

    /// What an application has with a client Secret.
    func access(_ secret: String) async throws -> ClientAccess {
        let data = try await object("secret/\(secret)")["data"] ?? [:]
        func text(_ key: String) -> String {
            String(decoding: data[key]?.string.flatMap(Base64.decode) ?? [], as: UTF8.self)
        }
        return ClientAccess(
            endpoints: [text("endpoints")], authority: text("ca.crt"), certificate: text("tls.crt"),
            key: text("tls.key"),
            password: text("password"))
    }

    /// Runs etcdctl with a client Secret until it succeeds, and returns what it has printed.
    @discardableResult
    func etcdctl(_ secret: String, _ verb: String, _ arguments: String...) async throws -> String {
        try await ClientAccess.succeed("etcdctl \(verb) succeeds") {
            try await access(secret).etcdctl(all: [verb] + arguments)
        }
    }

    /// The controller's writes to Kubernetes so far.
    var writes: [String] {
        rig.requests.filter { $0.isWrite && $0.isComplete }.map { "\($0.verb) \($0.resource) \($0.name)" }
    }
}
