import Model
import TestSupport
import Testing

@testable import API
@testable import Kubernetes

/// The schemas in the forms that older clients and CustomResourceDefinitions need.
@Suite(.timeLimit(.minutes(5)))
struct OldSchemaTests {
    @Test("OpenAPI 2 has every kind with its fields, and no references that lead nowhere")
    func document() async throws {
        let api = try await APIFixture()
        let document = try await api.call("GET", "/openapi/v2", headers: ["Accept": "application/json"]).json
        let definitions = document["definitions"]?.members ?? [:]
        for registered in RegisteredKind.all {
            let identity = SchemaWriter.identity(of: registered.kind)
            let definition = try #require(
                definitions.values.first { $0["x-kubernetes-group-version-kind"] == [identity] })
            #expect(definition[path: "properties", "metadata", "$ref"]?.string?.hasPrefix("#/definitions/") == true)
            let patch = (document["paths"]?.members ?? [:]).values.compactMap { $0["patch"] }
                .first { $0["x-kubernetes-group-version-kind"] == identity }
            #expect(patch?["parameters"]?.array?.contains { $0["name"] == "dryRun" && $0["type"] == "string" } == true)
        }
        for name in Self.references(in: document) { #expect(definitions[name] != nil, "\(name)") }
    }

    private static func references(in value: Value) -> Set<String> {
        if let elements = value.array { return elements.reduce(into: []) { $0.formUnion(references(in: $1)) } }
        return (value.members ?? [:]).reduce(into: []) { found, member in
            if member.key == "$ref", let text = member.value.string {
                found.insert(String(text.split(separator: "/").last ?? ""))
            } else {
                found.formUnion(references(in: member.value))
            }
        }
    }

    @Test("In protobuf, the document has its parts at the numbers of gnostic's messages")
    func protobuf() async throws {
        let api = try await APIFixture()
        let type = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf"
        let answer = try await api.call("GET", "/openapi/v2", headers: ["Accept": type])
        #expect(answer.header("Content-Type") == "application/com.github.proto-openapi.spec.v2.v1.0+protobuf")
        // Fields 8 (paths) and 9 (definitions), with the pairs of a name and a value below them.
        let messages = """
            Document swagger 8paths:Paths definitions:Definitions
            Paths 2*items:NamedPath
            NamedPath name value:Path
            Path 8patch:Operation
            Operation 5id
            Definitions *items:NamedSchema
            NamedSchema name value:Schema
            Schema 4description 22type:Type
            Type value
            """
        let decoder = ObjectDecoder(reading: .strict, fields: ObjectFields(kinds: "", messages: messages))
        let read = Value.object(try decoder.members(of: answer.bytes[...], "Document"))
        #expect(read["swagger"] == "2.0")
        let paths = read[path: "paths", "items"]?.array ?? []
        #expect(paths.contains { $0[path: "value", "patch", "id"] == "patchEtcdCluster" })
        let definitions = read[path: "definitions", "items"]?.array ?? []
        let cluster = definitions.first { $0["name"] == "dev.lodestone.v1alpha1.EtcdCluster" }
        #expect(cluster?[path: "value", "type", "value"] == "object")
    }

    @Test(
        "The schema of a kind meets the rules of a CustomResourceDefinition",
        arguments: RegisteredKind.all.map(\.kind.name))
    func structuralSchema(name: String) throws {
        let registered = try #require(RegisteredKind.all.first { $0.kind.name == name })
        var schema = SchemaWriter.record(registered)
        schema["properties"] = schema["properties"]?.merging(patch: ["metadata": ["allOf": nil, "type": "object"]])
        let problems = Self.problems(of: schema, at: name)
        #expect(problems.isEmpty, "\(problems.joined(separator: "\n"))")
    }

    /// The rules for structural schemas and their defaults that apply to the parts our schemas have.
    private static func problems(of schema: Value, at path: String) -> [String] {
        var problems: [String] = []
        let (properties, extra) = (schema["properties"]?.members, schema["additionalProperties"])
        if schema["type"] == nil, schema["x-kubernetes-preserve-unknown-fields"] != true {
            problems.append("\(path): has no type")
        }
        if properties != nil, extra != nil { problems.append("\(path): has properties and additionalProperties") }
        if let items = schema["items"], schema["x-kubernetes-list-type"] == "map" {
            for key in schema["x-kubernetes-list-map-keys"]?.array ?? [] {
                let isSet = items[path: "properties", key.string ?? "", "default"] != nil
                if !isSet, items["required"]?.array?.contains(key) != true {
                    problems.append("\(path): \(key.json) must be required or have a default")
                }
            }
        }
        if let value = schema["default"] { problems += misfits(value, schema, at: "\(path) (default)") }
        for (name, property) in properties ?? [:] { problems += Self.problems(of: property, at: "\(path).\(name)") }
        for inner in [schema["items"], extra].compactMap({ $0 }) {
            problems += Self.problems(of: inner, at: "\(path)[]")
        }
        return problems
    }

    /// Where a value does not match its schema.
    private static func misfits(_ value: Value, _ schema: Value, at path: String) -> [String] {
        switch (schema["type"]?.string, value) {
        case (nil, _), ("boolean", .bool), ("number", .integer), ("number", .double): return []
        case ("string", .string):
            return schema["enum"]?.array?.contains(value) ?? true
                ? [] : ["\(path): \(value.json) is no word of the enum"]
        case ("integer", .integer(let number)):
            let isInRange = (schema["minimum"]?.integer ?? .min)...(schema["maximum"]?.integer ?? .max) ~= number
            return isInRange ? [] : ["\(path): \(number) is out of range"]
        case ("array", .array(let elements)):
            return elements.flatMap { misfits($0, schema["items"] ?? [:], at: "\(path)[]") }
        case ("object", .object(let members)):
            var problems = (schema["required"]?.array ?? []).compactMap(\.string).filter { members[$0] == nil }
                .map { "\(path): lacks \($0)" }
            for (key, member) in members {
                guard let inner = schema["properties"]?[key] ?? schema["additionalProperties"] else {
                    problems.append("\(path): has the unknown field \(key)")
                    continue
                }
                problems += misfits(member, inner, at: "\(path).\(key)")
            }
            return problems
        default: return ["\(path): \(value.json) has the wrong type"]
        }
    }
}
