import Glibc
import Model
import TestSupport
import Testing
import Transport

/// The Kubernetes cluster of `Tests/Rigs/Pods/run`, as its administrator sees it.
struct PodRig: Sendable {
    /// A request of Lodestone's controller, from the audit log.
    struct Request: Hashable {
        let verb: String
        let resource: String
        let name: String
        let code: Int64
        /// Whether the answer is complete; a watch is also logged when it begins.
        let isComplete: Bool
        let id: String

        var isWrite: Bool { !["get", "list", "watch"].contains(verb) }
    }

    static let nodes = ["node-a", "node-b", "node-c"]
    /// The address at which Pods reach the controller's machine.
    static let router = "198.18.0.1"
    static let needs: Comment = "needs root, nftables, busybox-static and the programs of scripts/fetch-companions"
    static let isPossible =
        getuid() == 0 && RealEtcd.isAvailable(.v3_5_16) && RealEtcd.isAvailable(.v3_5_30) && Verifier.isInstalled
        && programs.allSatisfy { access($0, X_OK) == 0 }

    private static let programs: [String] =
        ["/usr/sbin/nft", "/bin/busybox", kubectl]
        + ["apiserver", "scheduler", "controller-manager"].map { "\(Companions.directory)/kubernetes/kube-\($0)" }
    private static let kubectl = "\(Companions.directory)/kubectl-1.33/kubectl"
    private static let script = "\(Project.root)/Tests/Rigs/Pods/run"

    let directory: String
    private let server: HTTPClient
    private let token: String

    private init(directory: String) throws {
        self.directory = directory
        let config = try Value(json: readTextFile("\(directory)/admin.kubeconfig") ?? "")
        token = try #require(config["users"]?.array?.first?[path: "user", "token"]?.string)
        let tls = TLSOptions(certificateAuthority: readTextFile("\(directory)/state/authority.crt") ?? "")
        server = HTTPClient(engine: HTTPEngine(), endpoint: try Endpoint(url: "https://127.0.0.1:6443", tls: tls))
    }

    /// Runs `body` beside a new rig.
    ///
    /// A process with threads cannot enter its namespaces. So the rig starts the present test again, and there this
    /// function calls `body`. `name` identifies one case of a test with arguments.
    static func run(_ name: String = "", _ body: (PodRig) async throws -> Void) async throws {
        guard let directory = variable("LODESTONE_RIG") else { return try await startTestInRig(name) }
        guard variable("LODESTONE_RIG_CASE") ?? name == name else { return }
        try await body(try PodRig(directory: directory))
        try writeTextFile("\(directory)/finished", name)
    }

    private static func variable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }

    private static func startTestInRig(_ name: String) async throws {
        let test = try #require(Test.current).id.nameComponents.joined(separator: "/").prefix { $0 != "(" }
        var environment = ["PATH": "/usr/bin:/bin", "LODESTONE_RIG_CASE": name, "NO_COLOR": "1"]
        for name in [
            "LODESTONE_SEED", "LODESTONE_SOAK", "LODESTONE_FEATURES", "LODESTONE_ETCD_36", "LODESTONE_ETCD_37",
            "LODESTONE_EXECUTABLE", "SWIFT_BACKTRACE",
        ] {
            environment[name] = variable(name)
        }
        try await withTemporaryDirectory("pods") { directory in
            let command = ["/proc/self/exe", "--testing-library", "swift-testing", "--filter", "\\.\(test)\\("]
            let program = try #require(realpath(command[0], nil))
            defer { free(program) }
            let run = try await ChildProcess.start(
                script, [ControllerFixture.executable, directory, String(cString: program)] + command.dropFirst(),
                environment: environment, output: "\(directory)/output")
            defer { run.signal(SIGKILL) }
            let status = try await run.waitForExit(timeout: .seconds(1500))
            let lines = (readTextFile("\(directory)/output") ?? "").split(separator: "\n")
            let issues = lines.filter { $0.hasPrefix("✘") }
            if status != 0 { print((readTextFile("\(directory)/logs/rig.log") ?? "").suffix(1500)) }
            print(lines.filter { !$0.hasPrefix("◇") }.joined(separator: "\n"))
            #expect(status == 0, "\(issues.first ?? "")")
            #expect(status != 0 || readTextFile("\(directory)/finished") == name, "the test did not run in the rig")
        }
    }

    // MARK: Lodestone

    /// The arguments of a controller whose own members Pods can reach.
    static var controllerArguments: [String] { ["--member-address", router] }

    /// Creates the pool `kubernetes` for the namespace `default`, with the images of these versions.
    func addPool(to controller: ControllerFixture, versions: [RealEtcd.Version]) async throws {
        var images: Value = [:]
        for version in versions { images[version.number] = .string("registry.example/etcd:v\(version.number)") }
        let secret: Value = [
            "apiVersion": "v1", "kind": "Secret", "metadata": ["name": "kubernetes", "namespace": "lodestone-system"],
            "stringData": ["kubeconfig": .string(readTextFile("\(directory)/controller.kubeconfig") ?? "")],
        ]
        let pool: Value = [
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdHostPool", "metadata": ["name": "kubernetes"],
            "spec": [
                "kubeconfigSecretRef": ["name": "kubernetes"], "namespace": "etcd", "namespaces": ["default"],
                "image": "registry.example/lodestone:1", "etcdImages": images,
            ],
        ]
        let namespace: Value = ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "lodestone-system"]]
        for document in [namespace, secret, pool] {
            let result = try await controller.apply(document.json)
            try #require(result.status == 0, "\(result.errors)")
        }
        try await controller.succeed("wait", "ehp/kubernetes", "--timeout", "60s")
    }

    /// The requests that the controller has sent so far.
    var requests: [Request] {
        // The last line may be incomplete.
        log("audit.jsonl").split(separator: "\n").compactMap { try? Value(json: String($0)) }.map { event in
            let resource = ["resource", "subresource"].compactMap { event["objectRef"]?[$0]?.string }
            return Request(
                verb: event["verb"]?.string ?? "", resource: resource.joined(separator: "/"),
                name: event[path: "objectRef", "name"]?.string ?? "",
                code: event[path: "responseStatus", "code"]?.integer ?? 0,
                isComplete: event["stage"] == "ResponseComplete", id: event["auditID"]?.string ?? "")
        }
    }

    // MARK: Kubernetes

    /// The objects of a kind in the namespace of the pool, by name.
    func objects(_ kind: String) async throws -> [String: Value] {
        let group = kind == "poddisruptionbudgets" ? "/apis/policy/v1" : "/api/v1"
        let answer = try await server.send(
            HTTPClientRequest(path: "\(group)/namespaces/etcd/\(kind)", headers: [("Authorization", "Bearer \(token)")])
        )
        guard answer.status == 200 else { throw TestSupportError(answer.text) }
        let items = try Value(json: answer.text)["items"]?.array ?? []
        return Dictionary(uniqueKeysWithValues: items.map { ($0[path: "metadata", "name"]?.string ?? "", $0) })
    }

    /// The Pods, by name.
    var pods: [String: RigPod] {
        get async throws { try await objects("pods").mapValues { RigPod(document: $0) } }
    }

    /// Runs kubectl, which must succeed.
    @discardableResult
    func kubectl(_ arguments: String...) async throws -> String { try await kubectl(all: arguments) }

    /// Runs kubectl, which must succeed.
    @discardableResult
    func kubectl(all arguments: [String]) async throws -> String {
        let result = try await ChildProcess.run(
            Self.kubectl, arguments, environment: ["KUBECONFIG": "\(directory)/admin.kubeconfig", "HOME": directory],
            timeout: .seconds(200))
        guard result.status == 0 else { throw TestSupportError("kubectl \(arguments): \(result.errors.suffix(1000))") }
        return result.output
    }

    /// Causes a fault, such as `silence/node-a`; `Tests/Rigs/Pods/rig.py` lists them.
    func cause(_ fault: String) async throws {
        let result = try await ChildProcess.run(
            "/usr/bin/curl", ["-fsS", "-X", "POST", "http://127.0.0.1:1080/\(fault)"], timeout: .seconds(200))
        guard result.status == 0 else { throw TestSupportError("\(fault): \(result.errors)") }
    }

    /// Empties the volume of a member, and kills its processes.
    func destroy(_ member: MemberStatus) async throws {
        try await cause("erase/\(RigPod.name(of: member))")
        try await cause("crash/\(RigPod.name(of: member))")
    }

    /// A file in the directory `logs`.
    func log(_ name: String) -> String { readTextFile("\(directory)/logs/\(name)") ?? "" }

    /// The processes of the members in Pods, by the name of the member.
    var processes: [String: [Int32]] {
        Dictionary(grouping: runningMembers(under: "/var/lib/lodestone-host")) { pid in
            let words = readTextFile("/proc/\(pid)/cmdline")?.split(separator: "\0") ?? []
            return String(words.first { $0.hasPrefix("--name=") }?.dropFirst("--name=".count) ?? "")
        }
    }
}
