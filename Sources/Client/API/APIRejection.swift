import Model

/// The reason why the server rejected a request: the `Status` object of the Kubernetes API.
struct APIRejection: Sendable, Equatable {
    /// A problem with one field of the record.
    struct Cause: Sendable, Equatable {
        /// The path of the field, such as `spec.endpoints[0]`.
        let field: String
        let message: String
    }

    let code: Int
    /// The reason as one word for programs, such as `NotFound`.
    let reason: String
    /// The reason as a sentence.
    var message: String
    /// The problems of single fields.
    let causes: [Cause]
    /// The context and kubeconfig of the rejected credentials; empty if the server accepted the credentials.
    var caller = ""

    init(code: Int, reason: String = "", message: String, causes: [Cause] = []) {
        self.code = code
        self.reason = reason
        self.message = message
        self.causes = causes
    }

    /// Reads the body of a response.
    ///
    /// A body that is not a `Status` object becomes the message.
    init(code: Int, body: [UInt8]) {
        guard let value = try? Value(json: body), value["kind"] == "Status" else {
            let text = String(decoding: body.prefix(300), as: UTF8.self).trimmed
            self.init(code: code, message: text.isEmpty ? "the server answered \(code) and gave no reason" : text)
            return
        }
        self.init(status: value, code: code)
    }

    /// Reads a `Status` object.
    init(status value: Value, code: Int? = nil) {
        let causes = value[path: "details", "causes"]?.array ?? []
        self.init(
            code: code ?? Int(value["code"]?.integer ?? 0), reason: value["reason"]?.string ?? "",
            message: value["message"]?.string ?? "the server gave no reason",
            causes: causes.map { Cause(field: $0["field"]?.string ?? "", message: $0["message"]?.string ?? "") })
    }
}

extension FieldPath {
    /// Parses a path in the notation of servers: `spec.endpoints[0]`, `metadata.labels[a.b/c]`.
    init(parsing text: String) {
        var steps: [Step] = []
        var rest = text[...]
        while !rest.isEmpty {
            if rest.first == "[" {
                let inside = rest.dropFirst().prefix { $0 != "]" }
                rest = rest.dropFirst(inside.count + 2)
                steps.append(Int(inside).map { .element($0) } ?? .member(String(inside)))
            } else if rest.first == "." {
                rest = rest.dropFirst()
            } else {
                let name = rest.prefix { $0 != "." && $0 != "[" }
                rest = rest.dropFirst(name.count)
                steps.append(.member(String(name)))
            }
        }
        self.init(steps)
    }
}
