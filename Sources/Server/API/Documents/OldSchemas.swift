import Model
import Synchronization
import Transport

/// The schemas of all kinds in OpenAPI 2, which kubectl up to 1.26 needs for `explain`, `diff` and validation.
///
/// The document is converted from those in OpenAPI 3 when a client first requests it.
final class OldSchemas: Sendable {
    private static let protobufType = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"

    private struct Document {
        var json: [UInt8]
        var protobuf: [UInt8]
    }

    private let make: @Sendable () -> [Value]
    private let document = Mutex<Document?>(nil)

    /// Creates the schemas.
    ///
    /// - Parameter make: Returns the documents in OpenAPI 3.
    init(_ make: @escaping @Sendable () -> [Value]) {
        self.make = make
    }

    /// Returns the response to `/openapi/v2`: JSON, or protobuf for clients that accept it, such as kubectl.
    func answer(_ request: HTTPServerRequest) -> HTTPServerResponse {
        let document = self.document.withLock { document in
            if let document { return document }
            let converted = OpenAPI2.document(from: make())
            let made = Document(json: converted.jsonBytes, protobuf: OpenAPI2Message.document(converted))
            document = made
            return made
        }
        let isJSON = !AcceptHeader(request).types.contains { $0.type.contains("proto-openapi.spec.v2") }
        return HTTPServerResponse(
            status: 200,
            headers: [
                HTTPServerField("Content-Type", isJSON ? "application/json" : Self.protobufType),
                HTTPServerField("Vary", "Accept"), HTTPServerField("Cache-Control", "no-cache, private"),
            ], body: .bytes(isJSON ? document.json : document.protobuf))
    }
}

/// Converts documents from OpenAPI 3 to one document in OpenAPI 2.
enum OpenAPI2 {
    /// Returns one document with the paths and schemas of all given ones.
    static func document(from documents: [Value]) -> Value {
        var paths = Value.Members()
        var definitions = Value.Members()
        for document in documents {
            for (path, item) in document["paths"]?.members ?? [:] { paths[path] = self.path(item) }
            for (name, schema) in document[path: "components", "schemas"]?.members ?? [:] {
                definitions[name] = self.schema(schema)
            }
        }
        return [
            "swagger": "2.0", "info": ["title": "Lodestone", "version": "v1"], "paths": .object(paths),
            "definitions": .object(definitions),
        ]
    }

    private static func path(_ item: Value) -> Value {
        var result = Value.Members()
        for (key, value) in item.members ?? [:] {
            result.append(key, key == "parameters" ? .array((value.array ?? []).map(parameter)) : operation(value))
        }
        return .object(result)
    }

    private static func operation(_ operation: Value) -> Value {
        var result = operation
        // kubectl would search CustomResourceDefinitions for an unknown kind if it found fieldValidation here. Without
        // it, old versions validate fields themselves, and new ones find it in OpenAPI 3.
        let given = (operation["parameters"]?.array ?? []).filter { $0["name"] != "fieldValidation" }
        var parameters = given.map(parameter)
        if let body = operation["requestBody"] {
            let content = body["content"]?.members ?? [:]
            result["requestBody"] = .none
            result["consumes"] = .array(content.keys.map { .string($0) })
            parameters.append([
                "name": "body", "in": "body", "required": body["required"] ?? false,
                "schema": schema(content.values.first?["schema"] ?? ["type": "object"]),
            ])
        }
        result["parameters"] = .none
        if !parameters.isEmpty { result["parameters"] = .array(parameters) }
        result["produces"] = ["application/json"]
        var responses = Value.Members()
        for (code, response) in operation["responses"]?.members ?? [:] {
            var converted: Value = ["description": response["description"] ?? ""]
            if let content = response["content"]?.members?.values.first?["schema"] {
                converted["schema"] = schema(content)
            }
            responses.append(code, converted)
        }
        result["responses"] = .object(responses)
        return result
    }

    /// Moves the type of a parameter from its schema to the parameter itself.
    private static func parameter(_ parameter: Value) -> Value {
        var result = parameter
        result["schema"] = .none
        for (key, value) in parameter["schema"]?.members ?? [:] { result[key] = value }
        return result
    }

    /// Converts a schema: OpenAPI 2 has other references, and no alternatives.
    private static func schema(_ schema: Value) -> Value {
        guard let members = schema.members else { return schema }
        var result = Value.Members()
        for (key, value) in members {
            switch key {
            case "$ref":
                let name = value.string?.split(separator: "/").last ?? ""
                result["$ref"] = .string("#/definitions/\(name)")
            case "allOf", "anyOf":
                for (key, value) in self.schema(value.array?.first ?? [:]).members ?? [:] { result[key] = value }
            case "items", "additionalProperties": result[key] = self.schema(value)
            case "properties":
                var properties = Value.Members()
                for (name, property) in value.members ?? [:] { properties.append(name, self.schema(property)) }
                result[key] = .object(properties)
            default: result[key] = value
            }
        }
        return .object(result)
    }
}
