import TestSupport
import Testing

/// The compiler is checked before a build.
struct CompilerCheckTests {
    @Test(
        "An old compiler is refused, and one that was never tested gets a warning",
        arguments: [
            ("Swift version 6.3.1 (swift-6.3.1-RELEASE)", ""), ("Swift version 6.2", "warning"),
            ("Swift version 6.10-dev", "warning"), ("Swift version 6.1.2", "error"), ("Swift version 5.10", "error"),
            ("python-swiftclient 4.1.0", "error"),
        ])
    func versions(answer: String, expected: String) async throws {
        let result = try await ChildProcess.run(
            "/bin/bash",
            ["-c", "swift() { echo '\(answer)'; }; source \"$0\"", "\(Project.root)/scripts/check-compiler"])
        #expect(result.errors.prefix { $0 != ":" } == expected)
        #expect(result.status == (expected == "error" ? 1 : 0))
    }
}
