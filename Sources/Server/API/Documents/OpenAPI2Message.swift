import Etcd
import Model

/// Encodes a document in OpenAPI 2 as protobuf.
///
/// The field numbers are those of gnostic's `OpenAPIv2.proto`. Objects with any member names are lists of pairs there,
/// and values of any type are texts in YAML, for which JSON is valid.
enum OpenAPI2Message {
    static func document(_ document: Value) -> [UInt8] {
        var writer = ProtobufWriter()
        writer.text(1, document["swagger"]?.string)
        writer.message(2) { info in
            info.text(1, document[path: "info", "title"]?.string)
            info.text(2, document[path: "info", "version"]?.string)
        }
        writer.message(8) { paths in
            for (name, item) in document["paths"]?.members ?? [:] { pair(2, name, &paths) { path(item, &$0) } }
        }
        writer.message(9) { definitions in
            for (name, value) in document["definitions"]?.members ?? [:] {
                pair(1, name, &definitions) { schema(value, &$0) }
            }
        }
        return writer.bytes
    }

    /// Adds a member of an object with any member names.
    private static func pair(
        _ number: Int, _ name: String, _ writer: inout ProtobufWriter, _ value: (inout ProtobufWriter) -> Void
    ) {
        writer.message(number) { entry in
            entry.text(1, name)
            entry.message(2, value)
        }
    }

    /// Adds the members that begin with `x-`.
    private static func extensions(_ value: Value, _ number: Int, _ writer: inout ProtobufWriter) {
        for (name, value) in value.members ?? [:] where name.hasPrefix("x-") {
            pair(number, name, &writer) { $0.text(2, value.json) }
        }
    }

    private static func path(_ item: Value, _ writer: inout ProtobufWriter) {
        for (number, method) in [(2, "get"), (3, "put"), (4, "post"), (5, "delete"), (8, "patch")] {
            guard let value = item[method] else { continue }
            writer.message(number) { operation(value, &$0) }
        }
        for value in item["parameters"]?.array ?? [] { writer.message(9) { parameter(value, &$0) } }
    }

    private static func operation(_ operation: Value, _ writer: inout ProtobufWriter) {
        writer.text(3, operation["description"]?.string)
        writer.text(5, operation["operationId"]?.string)
        for type in operation["produces"]?.array ?? [] { writer.text(6, type.string) }
        for type in operation["consumes"]?.array ?? [] { writer.text(7, type.string) }
        for value in operation["parameters"]?.array ?? [] { writer.message(8) { parameter(value, &$0) } }
        writer.message(9) { responses in
            for (code, value) in operation["responses"]?.members ?? [:] {
                pair(1, code, &responses) { response in
                    response.message(1) { response in
                        response.text(1, value["description"]?.string)
                        if let content = value["schema"] {
                            response.message(2) { $0.message(1) { schema(content, &$0) } }
                        }
                    }
                }
            }
        }
        extensions(operation, 13, &writer)
    }

    private static func parameter(_ parameter: Value, _ writer: inout ProtobufWriter) {
        writer.message(1) { choice in
            guard parameter["in"] != "body" else {
                return choice.message(1) { body in
                    body.text(2, parameter["name"]?.string)
                    body.text(3, "body")
                    body.bool(4, parameter["required"]?.bool ?? false)
                    if let content = parameter["schema"] { body.message(5) { schema(content, &$0) } }
                }
            }
            let isInPath = parameter["in"] == "path"
            choice.message(2) { other in
                other.message(isInPath ? 4 : 3) { value in
                    value.bool(1, parameter["required"]?.bool ?? false)
                    value.text(2, parameter["in"]?.string)
                    value.text(3, parameter["description"]?.string)
                    value.text(4, parameter["name"]?.string)
                    // Only parameters in the query can be empty, which takes one number.
                    value.text(isInPath ? 5 : 6, parameter["type"]?.string)
                    for word in parameter["enum"]?.array ?? [] {
                        value.message(isInPath ? 20 : 21) { $0.text(2, word.json) }
                    }
                }
            }
        }
    }

    private static func schema(_ schema: Value, _ writer: inout ProtobufWriter) {
        writer.text(1, schema["$ref"]?.string)
        writer.text(2, schema["format"]?.string)
        writer.text(4, schema["description"]?.string)
        if let value = schema["default"] { writer.message(5) { $0.text(2, value.json) } }
        if let number = schema["maximum"]?.integer { writer.double(7, Double(number)) }
        if let number = schema["minimum"]?.integer { writer.double(9, Double(number)) }
        for name in schema["required"]?.array ?? [] { writer.text(19, name.string) }
        for word in schema["enum"]?.array ?? [] { writer.message(20) { $0.text(2, word.json) } }
        if let value = schema["additionalProperties"] {
            writer.message(21) { $0.message(1) { self.schema(value, &$0) } }
        }
        if let type = schema["type"]?.string { writer.message(22) { $0.text(1, type) } }
        if let value = schema["items"] { writer.message(23) { $0.message(1) { self.schema(value, &$0) } } }
        if let properties = schema["properties"]?.members {
            writer.message(25) { list in
                for (name, value) in properties { pair(1, name, &list) { self.schema(value, &$0) } }
            }
        }
        if let value = schema["example"] { writer.message(30) { $0.text(2, value.json) } }
        extensions(schema, 31, &writer)
    }
}

extension ProtobufWriter {
    /// Adds a text, even an empty one; nil adds nothing.
    fileprivate mutating func text(_ field: Int, _ text: String?) {
        if let text { bytes(field, Array(text.utf8), isRequired: true) }
    }
}
