import Inspectors
import Model

/// Converts the schemas of the model to OpenAPI 3.
enum SchemaWriter {
    /// The name of the schema of metadata in all documents; it is the same as in Kubernetes.
    static let metadataName = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"

    /// Returns the name of a kind's schema: the group reversed, then version and kind, as in Kubernetes.
    static func name(of kind: Kind) -> String {
        let prefix =
            kind.group.isEmpty ? "io.k8s.api.core" : kind.group.split(separator: ".").reversed().joined(separator: ".")
        return "\(prefix).\(kind.version).\(kind.name)"
    }

    static func listName(of kind: Kind) -> String { name(of: kind) + "List" }

    /// The schema of the field `metadata`.
    ///
    /// OpenAPI ignores other members beside a reference, so the reference is inside `allOf`.
    static var metadata: Value {
        ["allOf": [reference(to: metadataName)], "description": "Standard object metadata."]
    }

    static func identity(of kind: Kind) -> Value {
        ["group": .string(kind.group), "version": .string(kind.version), "kind": .string(kind.name)]
    }

    static func reference(to name: String) -> Value {
        ["$ref": .string("#/components/schemas/\(name)")]
    }

    static func record(_ registered: RegisteredKind) -> Value {
        let kind = registered.kind
        var document = openAPI(registered.schema)
        document["description"] = .string(registered.summary)
        var properties = Value.Members()
        for name in ["apiVersion", "kind"] {
            properties[name] = [
                "type": "string",
                "description": .string(name == "kind" ? "The kind of the record." : "The API group and version."),
            ]
        }
        for (name, property) in document["properties"]?.members ?? [:] {
            properties[name] =
                name != "metadata"
                ? property
                : metadata
        }
        document["properties"] = .object(properties)
        // kubectl expects a list here, but an object at operations.
        document["x-kubernetes-group-version-kind"] = [identity(of: kind)]
        return document
    }

    /// Converts a schema of the model; `finish` gets the result for this schema and for each one inside it.
    static func openAPI(_ schema: Schema, finish: (Value, Schema) -> Value = { document, _ in document }) -> Value {
        var document = shape(schema.shape) { openAPI($0, finish: finish) }
        document["minimum"] = schema.minimum.map { .integer($0) }
        document["maximum"] = schema.maximum.map { .integer($0) }
        document["example"] = schema.example.map { .string($0) }
        document["default"] = schema.defaultValue
        if case .array = schema.shape {
            switch schema.listType {
            case .atomic: document["x-kubernetes-list-type"] = "atomic"
            case .set: document["x-kubernetes-list-type"] = "set"
            case .map(let keys):
                document["x-kubernetes-list-type"] = "map"
                document["x-kubernetes-list-map-keys"] = .array(keys.map { .string($0) })
                document["items"] = document["items"].map { requiring(keys, in: $0) }
            }
        }
        return finish(document, schema)
    }

    /// Marks the fields that identify an element as required, as a CustomResourceDefinition demands.
    private static func requiring(_ keys: [String], in element: Value) -> Value {
        let known = element["required"]?.array ?? []
        let missing = keys.map { Value.string($0) }.filter { !known.contains($0) }
        return element.merging(patch: ["required": .array(known + missing)])
    }

    private static func shape(_ shape: Schema.Shape, inner openAPI: (Schema) -> Value) -> Value {
        switch shape {
        case .string(let words, let format):
            var document: Value = ["type": "string"]
            document["enum"] = words.isEmpty ? nil : .array(words.map { .string($0) })
            document["format"] = format.map { .string($0) }
            return document
        case .integer: return ["type": "integer", "format": "int64"]
        case .number: return ["type": "number", "format": "double"]
        case .boolean: return ["type": "boolean"]
        case .array(let element): return ["type": "array", "items": openAPI(element)]
        case .map(let element): return ["type": "object", "additionalProperties": openAPI(element)]
        case .any: return ["x-kubernetes-preserve-unknown-fields": true]
        case .object(let fields):
            var properties = Value.Members()
            for field in fields {
                properties[field.name] = openAPI(field.schema).merging(
                    patch: ["description": .string(field.documentation)])
            }
            var document: Value = ["type": "object", "properties": .object(properties)]
            let required = fields.filter(\.isRequired).map { Value.string($0.name) }
            document["required"] = required.isEmpty ? nil : .array(required)
            return document
        }
    }
}
