import TestSupport
import Testing

struct AcceptableCodeTests {
    @Test("Each code of the report can be accepted, or is refused with a reason")
    func complete() async throws {
        let sources = try await ProjectFiles.sources().filter { !$0.path.contains("Sources/Nodes/") }
        let declared = sources.filter { $0.text.contains("FindingCode") }.flatMap {
            $0.text.matches(of: /static let \w+: FindingCode = "(\w+)"/).map(\.1)
        }
        let lists = try #require(sources.first { $0.path.hasSuffix("/AcceptableCodes.swift") })
        let listed = lists.text.matches(of: /"(\w+)",/).map(\.1).filter { $0 != "code" }
        #expect(Set(declared).symmetricDifference(listed).sorted() == [], "decide it in AcceptableCodes")
        #expect(Set(listed).count == listed.count)
    }
}
