import Glibc
import Inspectors
import TestSupport
import Testing

/// `docs/reference.md` lists every metric and every finding code, with the words of the code.
///
/// `make reference` runs this suite with `LODESTONE_WRITE_REFERENCE=1`, which writes the tables instead of comparing them.
struct ReferenceTests {
    private static let page = "docs/reference.md"

    /// Rows of a table: a name and its meaning.
    private typealias Rows = [(name: String, meaning: String)]

    @Test("All metrics are in the reference")
    func metrics() async throws {
        var rows: Rows = []
        for file in try await ProjectFiles.sources() {
            for match in file.text.matches(of: /"((?:lodestone|process)_[a-z_]*[a-z])",\s*"([^"]+)"/) {
                rows.append((String(match.1), String(match.2)))
            }
        }
        #expect(rows.count > 40)
        try check(rows, under: "metrics")
    }

    @Test("All finding codes are in the reference")
    func findings() async throws {
        let sources = try await ProjectFiles.sources()
        // The checks of the checkup declare their own codes.
        let rows = sources.flatMap { file in
            file.text.matches(of: /\/\/\/ (.+)\n    (?:public |package )?static let \w+: FindingCode = "(\w+)"/).map {
                (name: String($0.2), meaning: String($0.1))
            }
        }
        #expect(rows.count > 60)
        #expect(Set(rows.map(\.name)).count == rows.count)
        // A code that is written where it is used would be missing from the reference.
        for file in sources {
            let literal = file.text.firstMatch(of: /Finding\(\s*"(\w+)"/)
            #expect(literal == nil, "\(file.path): declare the code as a FindingCode")
        }
        try check(rows, under: "findings")
    }

    @Test("The manual has exactly the checks of the catalogue, with exactly their limits and defaults")
    func checks() throws {
        let page = try #require(readTextFile("\(ProjectFiles.root)/docs/monitoring.md"))
        let start = try #require(page.firstRange(of: "| check | finds | limits |\n|---|---|---|\n")?.upperBound)
        let lines = page[start...].split(separator: "\n", omittingEmptySubsequences: false)
        let rows = lines.prefix { $0.hasPrefix("|") }
        #expect(rows.count == CheckCatalogue.all.count)
        for (row, check) in zip(rows, CheckCatalogue.all) {
            let limits = check.limits.map { "`\($0.name): \($0.standard)`" }.joined(separator: ", ")
            #expect(row.hasPrefix("| `\(check.name)` | "), "the row of \(check.name) must be here")
            #expect(row.hasSuffix(limits.isEmpty ? " | |" : " | \(limits) |"), "\(check.name): \(limits)")
        }
    }

    @Test("Every check is in the catalogue")
    func catalogue() async throws {
        let files = try await ProjectFiles.sources().map(\.path).filter { $0.contains("/Inspectors/Checks/") }
        let checks = CheckCatalogue.all.map { "Sources/Inspectors/Checks/\(type(of: $0)).swift" }
        #expect(Set(files) == Set(checks))
    }

    @Test("Released metrics are still in the code")
    func released() async throws {
        let sources = try await ProjectFiles.sources().map(\.text).joined()
        let released = try #require(readTextFile("\(ProjectFiles.root)/Tests/Released/metrics.txt"))
        for line in released.split(separator: "\n") {
            let name = line.prefix { $0 != "{" }.replacing(/_(bucket|sum|count)$/, with: "")
            #expect(sources.contains("\"\(name)\""), "\(name)")
        }
    }

    /// Compares the table between the marks of `section` with rows, or writes it.
    private func check(_ rows: Rows, under section: String) throws {
        let path = "\(ProjectFiles.root)/\(Self.page)"
        let page = try #require(readTextFile(path))
        let (begin, end) = ("<!-- \(section): from the code -->\n", "<!-- end of \(section) -->")
        let start = try #require(page.firstRange(of: begin)?.upperBound)
        let stop = try #require(page[start...].firstRange(of: end)?.lowerBound)
        let table =
            "| name | meaning |\n|---|---|\n"
            + rows.sorted { $0.name < $1.name }.map { "| `\($0.name)` | \($0.meaning) |\n" }.joined()
        if getenv("LODESTONE_WRITE_REFERENCE") != nil {
            try writeTextFile(path, String(page[..<start]) + table + String(page[stop...]))
        } else {
            #expect(page[start..<stop] == table, "run \"make reference\" and commit \(Self.page)")
        }
    }
}
