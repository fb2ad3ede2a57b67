import Model
import TestSupport
import Testing

/// Every route and field of the releases up to 1bf128c8 is still there, with the same type.
struct ReleasedAPITests {
    @Test("Released routes and fields are still in the OpenAPI documents")
    func released() async throws {
        let released = try #require(readTextFile("\(Project.root)/Tests/Fixtures/Released/api.txt")).split(
            separator: "\n")
        #expect(released.count > 2300)
        let api = try await APIFixture()
        var offered: Set<String> = []
        for path in ["api/v1", "apis/lodestone.dev/v1alpha1"] {
            let document = try await api.call("GET", "/openapi/v3/\(path)").json
            for (path, methods) in document["paths"]?.members ?? [:] {
                for method in (methods.members ?? [:]).keys { offered.insert("\(method.uppercased()) \(path)") }
            }
            for (name, schema) in document["components"]?["schemas"]?.members ?? [:] {
                Self.add(schema, at: name.split(separator: ".").last.map(String.init) ?? name, to: &offered)
            }
        }
        let missing = released.filter { !offered.contains(String($0)) }
        #expect(missing.isEmpty)
    }

    /// Adds a schema and all fields below it, each as its path and type.
    private static func add(_ schema: Value, at path: String, to offered: inout Set<String>) {
        let isReference = schema["$ref"] != nil || schema["allOf"] != nil
        offered.insert("\(path) \(schema["type"]?.string ?? (isReference ? "$ref" : "any"))")
        for (name, field) in schema["properties"]?.members ?? [:] { add(field, at: "\(path).\(name)", to: &offered) }
        if let element = schema["items"], element.members != nil { add(element, at: "\(path)[]", to: &offered) }
        if let member = schema["additionalProperties"], member.members != nil {
            add(member, at: "\(path){}", to: &offered)
        }
    }
}
