import Model

/// The template of `-o jsonpath=TEMPLATE`: text with paths, quoted texts and `range` in braces, as in kubectl.
struct OutputTemplate: Sendable {
    private enum Part: Sendable {
        case text(String)
        case path(JSONPath)
        case range(JSONPath, [Part])
    }

    private let parts: [Part]

    /// Reads a template; a single path needs no braces.
    ///
    /// - Throws: `UsageError` that says what is missing where.
    init(_ text: String) throws(UsageError) {
        guard !text.isEmpty else { throw UsageError("the template is missing") }
        var rest: Substring = (text.hasPrefix(".") && !text.contains("{") ? "{\(text)}" : text)[...]
        parts = try Self.parts(&rest, isInRange: false)
    }

    /// The text for a document: strings as they are, other values as JSON, and a space between several values.
    func text(for document: Value) -> String { Self.text(of: parts, in: document, root: document) }

    private static func parts(_ rest: inout Substring, isInRange: Bool) throws(UsageError) -> [Part] {
        var found: [Part] = []
        while !rest.isEmpty {
            guard rest.skip("{") else {
                let text: Substring = rest.prefix { $0 != "{" }
                found.append(.text(String(text)))
                rest = rest[text.endIndex...]
                continue
            }
            rest.skipSpaces()
            if isInRange, rest.skip("end") {
                try close(&rest)
                return found
            }
            if let text = try JSONPath.quoted(&rest) {
                found.append(.text(text))
                try close(&rest)
                continue
            }
            let isRange: Bool = rest.skip("range ")
            rest.skipSpaces()
            let path = try JSONPath(reading: &rest)
            try close(&rest)
            found.append(isRange ? .range(path, try parts(&rest, isInRange: true)) : .path(path))
        }
        guard !isInRange else { throw JSONPath.expected("{end}", rest) }
        return found
    }

    private static func close(_ rest: inout Substring) throws(UsageError) {
        rest.skipSpaces()
        guard rest.skip("}") else { throw JSONPath.expected("\"}\"", rest) }
    }

    private static func text(of parts: [Part], in current: Value, root: Value) -> String {
        var result: String = ""
        for part in parts {
            switch part {
            case .text(let text): result += text
            case .path(let path):
                result += path.values(in: current, root: root).map { $0.string ?? $0.json }.joined(separator: " ")
            case .range(let path, let body):
                for value in path.values(in: current, root: root) { result += text(of: body, in: value, root: root) }
            }
        }
        return result
    }
}
