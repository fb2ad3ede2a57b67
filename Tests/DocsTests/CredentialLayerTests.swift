import Testing

/// The promise of `spec.kubeconfigSecretRef`: the controller runs no credential program.
@Suite(.timeLimit(.minutes(5)))
struct CredentialLayerTests {
    @Test("Only the commands know credential programs, and the client of Kubernetes starts no program")
    func layers() async throws {
        let services = ["Controller", "Plans", "Server", "Fleet", "Data", "Formats", "Base"].map { "Sources/\($0)" }
        #expect(try await ProjectFiles.matches(of: "CredentialProgram|import Client$", below: services) == [])
        #expect(try await ProjectFiles.matches(of: "ChildProgram|Subprocess", below: ["Sources/Fleet/Pods"]) == [])
        // The names above are the ones in use.
        let own = try await ProjectFiles.matches(
            of: "CredentialProgram|Subprocess", below: ["Sources/Client/Contexts"])
        #expect(own == ["CredentialProgram", "Subprocess"])
    }
}
