import API
import Client
import Manifests
import Model

/// `lodestone crd print`: prints the CustomResourceDefinitions.
struct DefinitionsCommand: Command {
    static let name: String = "crd print"
    static let summary: String = "Print the CustomResourceDefinitions for Kubernetes"
    static let discussion: String = """
        The Helm chart installs these definitions itself. For a controller outside Kubernetes, give the output to
        "kubectl apply -f -", also after each upgrade, and set spec.customResourceNamespaces of the pool.
        """
    static let options: [CommandOption<DefinitionsCommand>] = []
    static let examples: [CommandExample] = [CommandExample("lodestone crd print", "Print the definitions as YAML.")]

    func run(in session: Session) async throws -> ExitCode {
        let definitions: [Value] = ResourceDefinitions.all
        session.result?.add(["apiVersion": "v1", "kind": "List", "items": .array(definitions)])
        try session.console.write(definitions.map(\.yaml).joined(separator: "---\n"))
        return .success
    }
}
