import TestSupport
import Testing

/// What users' alerts and silences select by is still there: `Tests/Fixtures/Released` has the lists.
struct ReleasedNameTests {
    @Test("Released finding codes are still declared")
    func findings() async throws {
        let found = try await ProjectFiles.matches(of: #"^[^/]*: FindingCode = "\w+""#, below: ["Sources"])
        let codes: Set<String> = Set(found.map { String($0.split(separator: "\"")[1]) })
        let missing: [String] = try ProjectFiles.released("findings.txt").filter { !codes.contains($0) }
        #expect(missing == [])
    }

    @Test("Released alerts are still in the rules")
    func alerts() throws {
        let rules: String = try #require(readTextFile("\(Project.root)/manifests/prometheus/rules.yaml"))
        let missing: [String] = try ProjectFiles.released("alerts.txt").filter { !rules.contains("  - alert: \($0)\n") }
        #expect(missing == [])
    }

    /// `ReleasedInterfaceTests` reads real series, but its controller has no gateway, migration or learner.
    @Test("The file that declares a released metric still names its labels")
    func metrics() async throws {
        let found = try await ChildProcess.run(
            "/bin/grep", ["-rlE", #""(lodestone|process)_[a-z]"#, "\(Project.root)/Sources"], timeout: .seconds(120))
        var files: [Set<Substring>] = []
        for path in found.output.split(separator: "\n") {
            let source: String = try #require(readTextFile(String(path)))
            files.append(Set(source.split(separator: "\"")))
        }
        for line in try ProjectFiles.released("later-metrics.txt") {
            let family: String = line.replacing(/_(?:bucket|sum|count)\{/, with: "{").replacing(",le}", with: "}")
            let words: [Substring] = family.split { "{},".contains($0) }
            let isDeclared: Bool = files.contains { $0.isSuperset(of: words) }
            #expect(isDeclared, "\(line)")
        }
    }
}
