import TestSupport
import Testing

/// The recipes for Kubernetes work as they are written; `Tests/Rigs/Recipes/run` describes how they run.
@Suite(.enabled(if: ResourceRig.isPossible, PodRig.needs), .timeLimit(.minutes(20)))
struct KubernetesRecipeTests {
    @Test("A tenant gets former data back with kubectl, and an application leaves Bitnami's chart with all revisions")
    func recipes() async throws {
        try await ResourceRig.run { shop, _ in
            let environment = [
                "PATH": "/usr/bin:/bin", "LODESTONE_RIG": shop.rig.directory,
                "LODESTONE_KUBECONFIG": "\(shop.controller.data)/kubeconfig",
            ]
            // They share the rig and run at the same time, because both mostly wait.
            async let tenant: Void = Self.follow("tenant", environment)
            try await Self.follow("bitnami", environment)
            try await tenant
        }
    }

    private static func follow(_ recipe: String, _ environment: [String: String]) async throws {
        let result = try await ChildProcess.run(
            "\(Project.root)/Tests/Rigs/Recipes/run", [ControllerFixture.executable, recipe],
            environment: environment, timeout: .seconds(900))
        let (status, lines) = (result.status, result.output.split(separator: "\n"))
        #expect(status == 0, "\(recipe):\n\(lines.suffix(40).joined(separator: "\n"))\(result.errors)")
        #expect(lines.last == "the recipe works")
    }
}
