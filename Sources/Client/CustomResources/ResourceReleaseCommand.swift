import Model
import Pods

/// `lodestone crd release`: removes Lodestone's finalizer from custom resources that have no controller any more.
struct ResourceReleaseCommand: Command {
    var namespaces: [String] = []
    var kubernetes: KubernetesOptions = KubernetesOptions()
    var isDryRun: Bool = false

    static let name: String = "crd release"
    static let summary: String = "Let Kubernetes delete custom resources that have no controller any more"
    static let discussion: String = """
        The command removes Lodestone's finalizer, so that the deletion of a namespace does not hang, and sets the
        condition Ready to Unknown. It changes no record and no cluster. "helm uninstall" runs it for you. A controller
        that returns takes the resources again.
        """
    static let operands: [Operand<ResourceReleaseCommand>] = [
        Operand("NAMESPACE", \.namespaces, required: true, "Namespace of Kubernetes, or '*' for all")
    ]
    static let options: [CommandOption<ResourceReleaseCommand>] =
        KubernetesOptions.serverOptions.map { $0.within(\.kubernetes) } + [
            CommandOption("dry-run", \.isDryRun, "List the resources, but change nothing")
        ]
    static let examples: [CommandExample] = [
        CommandExample("lodestone crd release shop", "Release the resources of the namespace shop.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func complaint() -> String? {
        namespaces.first { $0 != "*" && !ObjectMeta.isSubdomain($0) }.map { "\"\($0)\" is not the name of a namespace" }
    }

    func run(in session: Session) async throws -> ExitCode {
        let server: KubernetesReader = try await KubernetesReader(kubernetes, timeout: .seconds(20), in: session)
        guard !(await server.isLodestone()) else { throw server.wrongServer }
        var released: [String] = []
        for kind in CustomKind.all.map(\.kind) {
            for resource in try await resources(of: kind, server) where try await release(resource, of: kind, server) {
                let place: [String] = ["namespace", "name"].map { resource[path: "metadata", $0]?.string ?? "" }
                released.append("\(kind.singular)/\(place.joined(separator: "/"))")
                try session.console.print(
                    "\(kind.singular)/\(place[1]) in \(place[0]) released\(isDryRun ? " (dry run)" : "")")
            }
        }
        session.result?.add(["released": released.encoded])
        if released.isEmpty { try session.console.note("no resource has Lodestone's finalizer") }
        return .success
    }

    private func resources(of kind: Kind, _ server: KubernetesReader) async throws -> [Value] {
        var all: [Value] = []
        for namespace in namespaces.contains("*") ? [nil] : namespaces.map(Optional.some) {
            do {
                all += try await server.list(kind.plural, of: kind.apiVersion, in: namespace)
            } catch let refusal as KubernetesReader.Refusal where !refusal.isForbidden {
                continue  // The kind has no definition.
            }
        }
        return all
    }

    /// Returns whether the resource had the finalizer.
    private func release(_ resource: Value, of kind: Kind, _ server: KubernetesReader) async throws -> Bool {
        let metadata: Value = resource["metadata"] ?? [:]
        let finalizers: [Value] = metadata["finalizers"]?.array ?? []
        guard !isDryRun else { return finalizers.contains(.string(CustomKind.finalizer)) }
        let path: String =
            KubernetesAPI.path(of: kind.plural, apiVersion: kind.apiVersion, in: metadata["namespace"]?.string)
            + "/\(metadata["name"]?.string ?? "")"
        var conditions: [Condition] = []
        conditions.set(
            CustomKind.unattended("NoController", "the controller of Lodestone was removed"), at: .now,
            generation: metadata["generation"]?.integer)
        do {
            let status: Value = ["status": ["conditions": conditions.encoded, "columns": nil]]
            let current: Value = try await server.patch("\(path)/status", status)["metadata"] ?? [:]
            let present: [Value] = current["finalizers"]?.array ?? []
            let others: [Value] = present.filter { $0.string != CustomKind.finalizer }
            guard others != present else { return false }
            let version: Value = current["resourceVersion"] ?? ""
            try await server.patch(path, ["metadata": ["resourceVersion": version, "finalizers": .array(others)]])
        } catch let refusal as KubernetesReader.Refusal where !refusal.isForbidden {
            return false  // It is gone.
        }
        return true
    }
}
