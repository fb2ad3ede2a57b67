import Model
import Testing

/// The published schemas in a CustomResourceDefinition.
struct StructuralSchemaTests {
    @Test("Kubernetes accepts the schema of every kind in a CustomResourceDefinition")
    func published() async throws {
        let api = try await APIFixture()
        let document = try await api.call("GET", "/openapi/v3/apis/lodestone.dev/v1alpha1").json
        var kinds: [String] = []
        for (name, schema) in document[path: "components", "schemas"]?.members ?? [:] {
            guard name.hasPrefix("dev.lodestone."), !name.hasSuffix("List") else { continue }
            // docs/clients.md names these two changes.
            let definition = schema.merging(patch: [
                "properties": ["metadata": ["allOf": nil, "description": nil, "type": "object"]],
                "x-kubernetes-group-version-kind": nil,
            ])
            #expect(StructuralSchema(definition).problems == [], "\(name)")
            #expect(StructuralSchema(schema).problems != [], "\(name)")
            kinds.append(name.split(separator: ".").last.map(String.init) ?? "")
        }
        #expect(
            Set(kinds) == [
                "EtcdHost", "EtcdCluster", "EtcdInspection", "EtcdBackup", "EtcdMigration", "EtcdNotifier", "Role",
                "RoleBinding", "EtcdGateway", "EtcdTrafficPolicy", "EtcdRollout",
                "AccessToken", "EtcdRelease",
                "EtcdHostPool", "EtcdDisruptionBudget",
            ])
    }

    @Test(
        "A schema that Kubernetes rejects is found",
        arguments: [
            (#"{"description": "x"}"#, ".f: has no type"),
            (##"{"$ref": "#/a"}"##, ".f: $ref is not allowed"),
            (
                #"{"type": "object", "properties": {"a": {"type": "string"}}, "additionalProperties": {"type": "string"}}"#,
                ".f: properties exclude additionalProperties"
            ),
            (#"{"type": "array"}"#, ".f: a list needs one schema for its elements"),
            (#"{"type": "string", "default": 3}"#, ".f: the default is not valid"),
            (#"{"type": "integer", "default": 3, "maximum": 2}"#, ".f: the default is not valid"),
            (#"{"type": "object", "default": {"a": 1}}"#, ".f: the default is not valid"),
            (#"{"type": "string", "enum": ["a", "b", "a"]}"#, ".f: an enum has no word twice"),
            (
                #"{"type": "array", "items": {"type": "object"}, "x-kubernetes-list-type": "set"}"#,
                ".f: a set holds scalars"
            ),
            (
                #"{"type": "array", "items": {"type": "object", "properties": {"a": {"type": "string"}}},"#
                    + #""x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["a"]}"#,
                ".f: the key a is neither required nor has it a default"
            ),
            (#"{"type": "object", "required": ["a"]}"#, ".f: requires the unknown field a"),
        ])
    func broken(field: String, problem: String) throws {
        let schema: Value = ["type": "object", "properties": ["f": try Value(json: field)]]
        #expect(StructuralSchema(schema).problems.contains(problem), "\(StructuralSchema(schema).problems)")
    }
}
