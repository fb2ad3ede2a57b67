import Inspectors
import TestSupport
import Testing

/// The generated pages of the manual have the words of the code; `make reference` writes them.
struct ReferenceTests {
    @Test("The generated pages are those of this executable and these sources")
    func current() async throws {
        // The executable is beside the test program.
        let directory = CommandLine.arguments[0].replacing(/[^\/]+$/, with: "")
        let result = try await ChildProcess.run(
            "\(Project.root)/scripts/reference", ["--check", "\(directory)lodestone"], timeout: .seconds(120))
        #expect(result.status == 0, "run \"make reference\" and commit the pages\n\(result.output)\(result.errors)")
    }

    @Test(
        "The generated pages have commands, options, fields, checks, findings and metrics",
        arguments: [
            ("command-line", "\n## secrets-key rotate\n"), ("command-line", "| `--log-format text\\|json` | "),
            ("command-line", "\n| 130 | interrupted |"),
            ("fields", "| `spec.backup.retention.keepLast` | `integer` | "),
            ("fields", "| `status.members.endpoint` | "), ("reference", "`fsyncMilliseconds: 128`"),
            ("reference", "| `QuorumLost` | "), ("reference", "| `lodestone_member_up` | "),
        ])
    func content(page: String, text: String) throws {
        let hasText = try #require(readTextFile("\(Project.root)/docs/\(page).md")).contains(text)
        #expect(hasText)
    }

    @Test("Each finding code is declared once, with its meaning")
    func findings() async throws {
        let page = try #require(readTextFile("\(Project.root)/docs/reference.md"))
        var codes: [Substring] = []
        for file in try await ProjectFiles.sources() where file.text.contains("Finding") {
            codes += file.text.matches(of: /static let \w+: FindingCode = "(\w+)"/).map(\.1)
            // A code that is written where it is used would be missing from the reference.
            let literal = file.text.firstMatch(of: /Finding\(\s*"(\w+)"/)
            #expect(literal == nil, "\(file.path): declare the code as a FindingCode")
        }
        #expect(codes.count > 60)
        #expect(Set(codes).count == codes.count)
        #expect(codes.filter { !page.contains("| `\($0)` | ") } == [])
    }

    @Test("Every check is in the catalogue")
    func catalogue() async throws {
        let files = try await ProjectFiles.files(below: ["Sources/Inspectors/Checks"], endings: [".swift"]).map(\.path)
        let checks = CheckCatalogue.all.map { "Sources/Inspectors/Checks/\(type(of: $0)).swift" }
        #expect(Set(files) == Set(checks))
    }

    @Test("Released metrics are still in the code")
    func released() async throws {
        let names = try await ProjectFiles.matches(of: #""[a-z0-9_]+""#, below: ["Sources"])
        let released = try #require(readTextFile("\(Project.root)/Tests/Fixtures/Released/metrics.txt"))
        for line in released.split(separator: "\n") {
            let name = line.prefix { $0 != "{" }.replacing(/_(bucket|sum|count)$/, with: "")
            let isInCode = names.contains("\"\(name)\"")
            #expect(isInCode, "\(name)")
        }
    }
}
