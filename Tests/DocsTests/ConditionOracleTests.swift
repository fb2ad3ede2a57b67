import TestSupport
import Testing

/// The monkey's table says for each condition how it is compared with etcd, or which suite covers it instead.
struct ConditionOracleTests {
    private static let table: String = "Tests/Rigs/Monkey/status/table.py"

    /// The text between the first two marks of each match.
    private static func names(_ pattern: String, between mark: Character, in path: String) async throws -> Set<String> {
        let matches = try await ProjectFiles.matches(of: pattern, below: [path])
        try #require(!matches.isEmpty, "nothing in \(path) matches \(pattern)")
        return Set(matches.map { String($0.split(separator: mark, omittingEmptySubsequences: false)[1]) })
    }

    @Test("Each type of condition has an entry, and each entry a type")
    func types() async throws {
        let pattern = #"(: ConditionType = |= ConditionType\(rawValue: |\bCondition\()"\w+""#
        let declared = try await Self.names(pattern, between: "\"", in: "Sources")
        let entered = try await Self.names(#"', '\w+'\): "#, between: " ", in: Self.table)
        let types = Set(entered.map { String($0.filter(\.isLetter)) })
        #expect(declared.subtracting(types).sorted() == [], "add an entry to \(Self.table)")
        #expect(types.subtracting(declared).sorted() == [], "remove the entry from \(Self.table)")
    }

    @Test("Each kind with conditions has an entry")
    func kinds() async throws {
        let files = try await ProjectFiles.files(below: ["Sources/Model"], endings: [".swift"])
        let owners = files.filter { file in
            file.text.split(separator: "\n").contains { $0.hasPrefix("    public var conditions: [Condition]") }
        }
        try #require(!owners.isEmpty)
        let kinds = try await Self.names(#"\('Etcd\w+', "#, between: "'", in: Self.table)
        let names = Set(kinds.flatMap { ["\($0).swift", "\($0)Status.swift"] })
        #expect(owners.filter { !names.contains(String($0.name)) }.map(\.path) == [], "add an entry to \(Self.table)")
    }

    @Test("The suites that cover the other conditions exist")
    func suites() async throws {
        let named = try await Self.names(#"Elsewhere\('\w+'"#, between: "'", in: Self.table)
        let existing = try await Self.names(#"struct \w+Tests\b"#, between: " ", in: "Tests")
        #expect(named.subtracting(existing).sorted() == [])
    }
}
